package apigate

import (
	"context"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/proto"

	"godwit/node/api/audit"
	pb "godwit/protos/godwit/v1"
)

// Interceptor performs the steps that need decoded messages: it hands over the request that [Budget.ReadBody] decoded,
// authorizes the action of BulkTransfers, checks the options, and reports the affected records to the audit log.
type Interceptor struct {
	// CheckOptions returns an error if the cluster cannot serve an option of a request. It may be nil.
	CheckOptions func(proto.Message) error
}

// Wrap is a [connect.ServerInterceptor].
func (i Interceptor) Wrap(next connect.ServerFunc) connect.ServerFunc {
	return func(ctx context.Context, spec connect.Spec, stream connect.ServerStream) error {
		if spec.StreamType == connect.StreamTypeClient {
			return next(ctx, spec, stream)
		}
		call := decodedCall{Interceptor: i, ServerStream: stream, ctx: ctx, event: audit.From(ctx), unary: spec.StreamType == connect.StreamTypeUnary}
		if call.unary && routeRules[RouteOf(spec.Procedure)].audit == "" {
			call.event = nil
		}
		return next(ctx, spec, call)
	}
}

// decodedCall is the stream of a call whose only request is already decoded.
type decodedCall struct {
	Interceptor
	connect.ServerStream
	ctx   context.Context
	event *audit.Event
	unary bool
}

// Receive sets the fields of an empty request to those of the decoded one. Unlike [proto.Merge], it does not copy lists.
func (c decodedCall) Receive(message any) error {
	request := message.(proto.Message)
	to := request.ProtoReflect()
	for field, value := range infoOf(c.ctx).message.ProtoReflect().Range {
		to.Set(field, value)
	}
	c.event.Describe(request)
	if bulk, ok := request.(*pb.BulkTransfersRequest); ok {
		if err := AccessOf(c.ctx).check(bulkRoute(bulk.GetAction())); err != nil {
			return err
		}
	}
	if c.CheckOptions == nil {
		return nil
	}
	return c.CheckOptions(request)
}

// Send implements [connect.ServerStream].
func (c decodedCall) Send(message any) error {
	if c.unary {
		c.event.Describe(message.(proto.Message))
	}
	return c.ServerStream.Send(message)
}

// bulkRoute returns the route for an action. An unknown action is treated as unspecified.
func bulkRoute(action pb.BulkTransfersRequest_Action) string {
	if action.Descriptor().Values().ByNumber(action.Number()) == nil {
		action = pb.BulkTransfersRequest_ACTION_UNSPECIFIED
	}
	return bulkRoutes[action]
}
