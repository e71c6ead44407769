package api

import (
	"cmp"
	"context"
	"errors"
	"io"

	"godwit/internal/panics"
	"godwit/node/api/apigate"
	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
	"godwit/transfer/errcode"
)

// maxWatched is the maximum number of transfer ids in one watch.
const maxWatched = 10000

// WatchTransfers streams transfers as they change, until all that were named
// are terminal or the node stops.
func (s *service) WatchTransfers(ctx context.Context, req *pb.WatchTransfersRequest, stream godwitv1connect.TransferServiceWatchTransfersServerStream) error {
	done, e := s.watchers.Add(ctx)
	if e != nil {
		return e
	}
	defer done()
	return s.follow(ctx, req, func(res *pb.WatchTransfersResponse, more bool) error {
		if res == nil {
			return stream.SendHeaders()
		}
		apigate.HoldFlush(ctx, more)
		return stream.Send(res)
	})
}

// Follow implements [rest.Transfers].
func (s *service) Follow(ctx context.Context, ids []string, send func(*pb.WatchTransfersResponse) error) error {
	return s.follow(ctx, &pb.WatchTransfersRequest{Ids: ids}, func(res *pb.WatchTransfersResponse, _ bool) error { return send(res) })
}

// follow sends the changes of the watched transfers. It sends nil first, to confirm the connection to the client
// immediately. send is called with more set if another change follows immediately.
func (s *service) follow(ctx context.Context, req *pb.WatchTransfersRequest, send func(res *pb.WatchTransfersResponse, more bool) error) error {
	ids, e := watched(ctx, req.GetIds())
	if e != nil {
		return e
	}
	if err := send(nil, false); err != nil {
		return err
	}
	watch := s.Engine.Watch(ids)
	defer watch.Close()
	if req.GetSkipQueued() {
		watch.SkipQueued()
	}
	toMessage := translate.ToMessage
	if req.GetBrief() {
		toMessage = translate.ToBriefMessage
	}
	seen := changes{}
	for {
		view, err := watch.Next(ctx)
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		}
		for view != nil {
			res := &pb.WatchTransfersResponse{Transfer: toMessage(view)}
			res.AddedRanges, res.Restarted = seen.since(res.GetTransfer())
			view = watch.Poll()
			if err := send(res, view != nil); err != nil {
				return err
			}
		}
	}
}

// watched validates and qualifies the transfer ids in a request.
func watched(ctx context.Context, ids []string) ([]string, *errcode.Error) {
	if len(ids) > maxWatched {
		return nil, &errcode.Error{Code: errcode.Filter, Field: "ids", Message: "cannot watch more than 10000 transfers per request"}
	}
	return transferIDs(ctx, ids)
}

// errClosing is the cancellation cause of a stream's context when the node stops.
var errClosing = errcode.Errorf(errcode.ShuttingDown, "node is shutting down; retry the request")

// untilClosing derives a context that is canceled with the cause errClosing when the node stops.
func (s *service) untilClosing(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	panics.Go(ctx, func() {
		select {
		case <-s.Closing:
			cancel(errClosing)
		case <-ctx.Done():
		}
	})
	return ctx, func() { cancel(nil) }
}

// stopped replaces err with the real cause if the call was canceled because the node is stopping or the caller lost
// access.
func stopped(ctx context.Context, err error) error {
	if errors.Is(context.Cause(ctx), errClosing) {
		return errClosing
	}
	return cmp.Or(apigate.Revoked(ctx), err)
}
