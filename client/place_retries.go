package client

import (
	"context"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	pb "godwit/protos/godwit/v1"
)

// WithPlaceRetries returns a context that sets the retry count for [Client.Entries], [Client.ComparePlaces] and
// [Client.PlanRemoval]. The server retries up to that many times if the remote location is busy, unless the request
// specifies its own count. If waiting is not nil, it is called before each retry delay.
func WithPlaceRetries(ctx context.Context, retries int32, waiting func(*pb.RetryWait)) context.Context {
	options := callOptionsOf(ctx)
	options.placeRetries = retries
	options.waiting = waiting
	return withCallOptions(ctx, options)
}

// WithRetryUnavailable returns a context that controls whether the retries configured by [WithPlaceRetries] also apply
// when a location is unavailable, for example because it refuses connections.
func WithRetryUnavailable(ctx context.Context, enabled bool) context.Context {
	options := callOptionsOf(ctx)
	options.retryUnavailable = enabled
	return withCallOptions(ctx, options)
}

// withPlaceRetries returns a copy of req with its retry fields filled in from ctx. An existing retries value is kept.
// The request type must have those fields.
func withPlaceRetries[Request proto.Message](ctx context.Context, req Request) Request {
	options := callOptionsOf(ctx)
	req = proto.CloneOf(req)
	m := req.ProtoReflect()
	if field := m.Descriptor().Fields().ByName("retries"); m.IsValid() && !m.Has(field) {
		m.Set(field, protoreflect.ValueOfInt32(options.placeRetries))
	}
	if options.retryUnavailable && m.IsValid() {
		m.Set(m.Descriptor().Fields().ByName("retry_unavailable"), protoreflect.ValueOfBool(true))
	}
	return req
}

// reportWait handles a response that carries no data and only announces that the server is waiting to retry. It passes
// the announcement to the callback set by [WithPlaceRetries], if any, and reports whether the response was of this
// kind.
func reportWait(ctx context.Context, response any) bool {
	r, ok := response.(interface{ GetWait() *pb.RetryWait })
	if !ok || r.GetWait() == nil {
		return false
	}
	if waiting := callOptionsOf(ctx).waiting; waiting != nil {
		waiting(r.GetWait())
	}
	return true
}
