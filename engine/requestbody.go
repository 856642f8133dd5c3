package engine

import (
	"context"
	"io"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/smithy-go/middleware"
	smithyhttp "github.com/aws/smithy-go/transport/http"
)

// withPlainBodies has the bodies of requests offer nothing but Read.
//
// The SDK closes a body when the head of the answer is there, and net/http looks once more
// whether it is at its end. On a busy machine that look can come second. A closed body's Read
// then says io.EOF, which is the end; so does its WriteTo, where that is a failure, for which
// the connection is closed under the answer that is being read (smithy-go v1.28).
func withPlainBodies(config aws.Config) aws.Config {
	plain := middleware.DeserializeMiddlewareFunc("PlainBody",
		func(ctx context.Context, in middleware.DeserializeInput, next middleware.DeserializeHandler) (out middleware.DeserializeOutput, metadata middleware.Metadata, err error) {
			if r, ok := in.Request.(*smithyhttp.Request); ok {
				if _, writes := r.GetStream().(io.WriterTo); writes {
					if in.Request, err = r.SetStream(struct{ io.Reader }{r.GetStream()}); err != nil {
						return out, metadata, err
					}
				}
			}
			return next.HandleDeserialize(ctx, in)
		})
	config.APIOptions = append(slices.Clip(config.APIOptions), func(stack *middleware.Stack) error {
		stack.Deserialize.Remove(plain.ID()) // of a configuration that has come here before
		return stack.Deserialize.Add(plain, middleware.After)
	})
	return config
}
