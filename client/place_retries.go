package client

import (
	"context"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	pb "godwit/protos/godwit/v1"
)

type (
	placeRetriesKey     struct{}
	retryUnavailableKey struct{}
)

// placeRetries has the arguments of [WithPlaceRetries].
type placeRetries struct {
	retries int32
	waiting func(*pb.RetryWait)
}

// WithPlaceRetries returns a context in which [Client.Entries], [Client.ComparePlaces] and [Client.PlanRemoval] ask
// for so many retries while a place is busy, unless the request has its own number. They call waiting, which may be
// nil, before each delay.
func WithPlaceRetries(ctx context.Context, retries int32, waiting func(*pb.RetryWait)) context.Context {
	return context.WithValue(ctx, placeRetriesKey{}, placeRetries{retries, waiting})
}

// WithRetryUnavailable returns a context that says whether the retries of [WithPlaceRetries] also apply while a place is
// unavailable, for example because it refuses connections. Servers of release 0.9.0 ignore it.
func WithRetryUnavailable(ctx context.Context, enabled bool) context.Context {
	return context.WithValue(ctx, retryUnavailableKey{}, enabled)
}

func placeRetriesOf(ctx context.Context) placeRetries {
	r, _ := ctx.Value(placeRetriesKey{}).(placeRetries)
	return r
}

// withPlaceRetries returns a copy of a request that has the retry fields, with the values from the context.
func withPlaceRetries[Request proto.Message](ctx context.Context, req Request) Request {
	req = proto.CloneOf(req)
	m := req.ProtoReflect()
	if field := m.Descriptor().Fields().ByName("retries"); m.IsValid() && !m.Has(field) {
		m.Set(field, protoreflect.ValueOfInt32(placeRetriesOf(ctx).retries))
	}
	if enabled, _ := ctx.Value(retryUnavailableKey{}).(bool); enabled && m.IsValid() {
		m.Set(m.Descriptor().Fields().ByName("retry_unavailable"), protoreflect.ValueOfBool(true))
	}
	return req
}

// reportWait reports whether a response only announces a wait, and passes that wait to the function of the context.
func reportWait(ctx context.Context, response proto.Message) bool {
	r, ok := response.(interface{ GetWait() *pb.RetryWait })
	if !ok || r.GetWait() == nil {
		return false
	}
	if waiting := placeRetriesOf(ctx).waiting; waiting != nil {
		waiting(r.GetWait())
	}
	return true
}
