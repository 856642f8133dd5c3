// Package readarn lets an SDK provider's read report the ARN that AWS returned, for a type that
// otherwise computes its ARN from the declared properties. The ARN travels in the context, because
// the properties of a read become the drift baseline, and provider.Request is part of the exported API.
package readarn

import "context"

type key struct{}

// Into returns a context in which [Report] stores an ARN in arn. Use it for one read at a time.
func Into(ctx context.Context, arn *string) context.Context {
	return context.WithValue(ctx, key{}, arn)
}

// Report passes a resource's ARN to the caller of the read, if the caller asked for it.
func Report(ctx context.Context, arn string) {
	if into, asked := ctx.Value(key{}).(*string); asked {
		*into = arn
	}
}
