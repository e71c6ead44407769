package apigate

import (
	"context"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"godwit/node/api/audit"
	pb "godwit/protos/godwit/v1"
)

// Interceptor handles the steps that need decoded messages: it authorizes the action of BulkTransfers, and reports the
// affected records to the audit log.
type Interceptor struct{}

// WrapUnary implements [connect.Interceptor].
func (Interceptor) WrapUnary(next connect.UnaryFunc) connect.UnaryFunc {
	return func(ctx context.Context, req connect.AnyRequest) (connect.AnyResponse, error) {
		event := audit.From(ctx)
		if routeRules[RouteOf(req.Spec().Procedure)].audit == "" {
			event = nil
		}
		describe(event, req.Any())
		if bulk, ok := req.Any().(*pb.BulkTransfersRequest); ok {
			if err := AccessOf(ctx).check(bulkRoute(bulk.GetAction())); err != nil {
				return nil, err
			}
		}
		if m, ok := req.Any().(proto.Message); ok {
			collectBefore(int64(proto.Size(m)))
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
		if event := audit.From(ctx); event != nil && conn.Spec().StreamType == connect.StreamTypeServer {
			conn = describedConn{conn, event}
		}
		return next(ctx, conn)
	}
}

// WrapStreamingClient implements [connect.Interceptor]. It does nothing, because the interceptor is only used by
// servers.
func (Interceptor) WrapStreamingClient(next connect.StreamingClientFunc) connect.StreamingClientFunc {
	return next
}

// describedConn records a stream's request in the audit event.
type describedConn struct {
	connect.StreamingHandlerConn
	event *audit.Event
}

func (c describedConn) Receive(message any) error {
	err := c.StreamingHandlerConn.Receive(message)
	if err == nil {
		describe(c.event, message)
	}
	return err
}

func describe(event *audit.Event, message any) {
	if m, ok := message.(proto.Message); ok {
		event.Describe(m)
	}
}
