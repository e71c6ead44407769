package apigate

import (
	"context"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"godwit/node/api/audit"
	pb "godwit/protos/godwit/v1"
)

// Interceptor handles the steps that need decoded messages: it hands over the request that [Budget.ReadBody] decoded,
// authorizes the action of BulkTransfers, and reports the affected records to the audit log.
type Interceptor struct{}

// WrapUnary implements [connect.Interceptor].
func (Interceptor) WrapUnary(next connect.UnaryFunc) connect.UnaryFunc {
	return func(ctx context.Context, req connect.AnyRequest) (connect.AnyResponse, error) {
		event := audit.From(ctx)
		if routeRules[RouteOf(req.Spec().Procedure)].audit == "" {
			event = nil
		}
		fill(ctx, req.Any())
		describe(event, req.Any())
		if bulk, ok := req.Any().(*pb.BulkTransfersRequest); ok {
			if err := AccessOf(ctx).check(bulkRoute(bulk.GetAction())); err != nil {
				return nil, err
			}
		}
		res, err := next(ctx, req)
		if err == nil {
			describe(event, res.Any())
		}
		return res, err
	}
}

// bulkRoute returns the route for an action. An unknown action is treated as unspecified.
func bulkRoute(action pb.BulkTransfersRequest_Action) string {
	if action.Descriptor().Values().ByNumber(action.Number()) == nil {
		action = pb.BulkTransfersRequest_ACTION_UNSPECIFIED
	}
	return bulkRoutes[action]
}

// WrapStreamingHandler implements [connect.Interceptor].
func (Interceptor) WrapStreamingHandler(next connect.StreamingHandlerFunc) connect.StreamingHandlerFunc {
	return func(ctx context.Context, conn connect.StreamingHandlerConn) error {
		if conn.Spec().StreamType == connect.StreamTypeServer {
			conn = requestConn{conn, ctx}
		}
		return next(ctx, conn)
	}
}

// WrapStreamingClient implements [connect.Interceptor]. It does nothing, because the interceptor is only used by
// servers.
func (Interceptor) WrapStreamingClient(next connect.StreamingClientFunc) connect.StreamingClientFunc {
	return next
}

// requestConn hands over the only request of a server stream, and records it in the audit event.
type requestConn struct {
	connect.StreamingHandlerConn
	ctx context.Context
}

func (c requestConn) Receive(message any) error {
	err := c.StreamingHandlerConn.Receive(message)
	if err == nil {
		fill(c.ctx, message)
		describe(audit.From(c.ctx), message)
	}
	return err
}

type decodedKey struct{}

// fill sets the fields of an empty request to those of the decoded one. Unlike [proto.Merge], it does not copy lists.
func fill(ctx context.Context, request any) {
	to := request.(proto.Message).ProtoReflect()
	for field, value := range ctx.Value(decodedKey{}).(proto.Message).ProtoReflect().Range {
		to.Set(field, value)
	}
}

func describe(event *audit.Event, message any) {
	if m, ok := message.(proto.Message); ok {
		event.Describe(m)
	}
}
