package client

import (
	"context"

	pb "godwit/protos/godwit/v1"
)

// callOptions holds the settings that apply to all calls made with a context.
type callOptions struct {
	traceparent      string              // see [WithTraceparent]
	placeRetries     int32               // see [WithPlaceRetries]
	waiting          func(*pb.RetryWait) // see [WithPlaceRetries]
	retryUnavailable bool                // see [WithRetryUnavailable]
}

type callOptionsKey struct{}

func withCallOptions(ctx context.Context, options callOptions) context.Context {
	return context.WithValue(ctx, callOptionsKey{}, options)
}

func callOptionsOf(ctx context.Context) callOptions {
	options, _ := ctx.Value(callOptionsKey{}).(callOptions)
	return options
}
