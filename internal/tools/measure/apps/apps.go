// Package apps provides the smallest benchmark app to the smoke test.
package apps

import "embed"

// Worker has the app's cloud assembly in cdk.out/worker.
//
//go:embed cdk.out/worker
var Worker embed.FS
