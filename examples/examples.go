// Package examples holds the cloud assemblies of the example apps, for the demo
// and the tests.
//
// Programs that deploy CDK apps should start at [github.com/org/cdkd-action/engine].
package examples

import "embed"

// Shop holds three assemblies of the example shop app. shop/cdk.out is the first version,
// shop/cdk.out.changed changes two properties, and shop/cdk.out.broken fails to deploy.
//
//go:embed all:shop/cdk.out all:shop/cdk.out.changed all:shop/cdk.out.broken
var Shop embed.FS
