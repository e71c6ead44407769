package client

import (
	"context"
	"errors"
	"io"
	"iter"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	pb "godwit/protos/godwit/v1"
)

// Watch yields the current state of each transfer, and a new state after each change. It ends when all the transfers
// are terminal. Without ids it watches all transfers and does not end. An error ends the sequence.
//
// After a broken stream Watch reconnects, to another server if necessary, and yields the current states again. A slow
// consumer receives fewer states, but never an older state after a newer one. A final state is yielded once, even
// across reconnects, and again only if the transfer ran again in between. Changes to a paused transfer's settings are
// not yielded, so a loop can safely handle each pause by calling [Client.Update] and [Client.Resume].
func (c *Client) Watch(ctx context.Context, ids ...string) iter.Seq2[*pb.Transfer, error] {
	return c.WatchWith(ctx, &pb.WatchTransfersRequest{Ids: ids})
}

// WatchQueued is like [Client.Watch], for transfers that were just created and queued. It may omit the initial state of
// transfers that are still queued, which is cheaper for long lists.
func (c *Client) WatchQueued(ctx context.Context, ids ...string) iter.Seq2[*pb.Transfer, error] {
	return c.WatchWith(ctx, &pb.WatchTransfersRequest{Ids: ids, SkipQueued: true})
}

// WatchWith is like [Client.Watch], but supports all of the request's options.
func (c *Client) WatchWith(ctx context.Context, req *pb.WatchTransfersRequest) iter.Seq2[*pb.Transfer, error] {
	ids := req.GetIds()
	return func(yield func(*pb.Transfer, error) bool) {
		w := &watch{
			all:        len(ids) == 0,
			pending:    make(map[string]bool, len(ids)),
			skipQueued: req.GetSkipQueued(),
			brief:      req.GetBrief(),
			retry:      newReconnect(c),
		}
		for _, id := range ids {
			w.pending[id] = true
		}
		for w.all || len(w.pending) > 0 {
			failure, more := w.stream(ctx, ids, yield)
			if !more {
				return
			}
			if failure == nil {
				continue
			}
			if final := w.retry.wait(ctx, failure); final != nil {
				yield(nil, final)
				return
			}
		}
	}
}

// watch holds the state of one Watch call. pending is the set of unfinished transfer ids.
type watch struct {
	all     bool
	pending map[string]bool
	ended   finalStates
	// pauses holds the last paused state yielded for each transfer on the current stream, to suppress duplicates.
	pauses map[string]*pb.Transfer
	retry  *reconnect
	brief  bool
	// skipQueued omits the initial state of queued transfers. It applies only to the first stream, not after
	// reconnecting.
	skipQueued bool
}

// stream watches the transfers on a single server. It returns more == false if the caller stopped iterating. A stream
// that ends while transfers are still pending means that the server is shutting down, and is treated as a failure.
func (w *watch) stream(ctx context.Context, ids []string, yield func(*pb.Transfer, error) bool) (failure *Error, more bool) {
	req := &pb.WatchTransfersRequest{Ids: w.remaining(ids), SkipQueued: w.skipQueued, Brief: w.brief}
	s, err := w.retry.next().send(ctx, req, time.Time{})
	w.skipQueued = false
	w.pauses = map[string]*pb.Transfer{}
	if err != nil {
		return translate(ctx, "watch transfers", "", err), true
	}
	defer s.close()
	began := time.Now()
	for {
		var response pb.WatchTransfersResponse
		if err = s.receive(&response); err != nil {
			break
		}
		w.retry.ok()
		if t := response.GetTransfer(); w.update(t) && !yield(t, nil) {
			return nil, false
		}
	}
	// If the server accepted the stream and it stayed open for a while, a proxy probably closed it for being idle.
	// Count that as a response, so that the idle time is not mistaken for a server outage.
	if time.Since(began) >= w.retry.c.cfg.CallTimeout && s.answered() {
		w.retry.ok()
	}
	if !errors.Is(err, io.EOF) {
		return translate(ctx, "watch transfers", "", err), true
	}
	if !w.all && len(w.pending) == 0 {
		return nil, true
	}
	return streamClosed("watch transfers"), true
}

// update records a state received from the server, and reports whether it should be yielded, that is, whether it is not
// a duplicate. A finished transfer becomes pending again if it is retried.
func (w *watch) update(t *pb.Transfer) bool {
	if w.repeatsPause(t) {
		return false
	}
	if Terminal(t.GetStatus()) {
		delete(w.pending, t.GetId())
		return w.ended.add(t)
	}
	w.ended.remove(t.GetId())
	if !w.all {
		w.pending[t.GetId()] = true
	}
	return true
}

// repeatsPause reports whether t is a duplicate of a paused state that was already yielded, and records it for next
// time. Only pauses that require an explicit resume are deduplicated, because an automatic pause can end and start
// again between two updates.
func (w *watch) repeatsPause(t *pb.Transfer) bool {
	reasons := t.GetPauseReasons()
	if t.GetStatus() != pb.Transfer_PAUSED || slices.Contains(reasons, pb.Transfer_SYSTEM_POLICY) {
		delete(w.pauses, t.GetId())
		return false
	}
	before := w.pauses[t.GetId()]
	pause := &pb.Transfer{
		PauseReasons: reasons,
		Attempts:     t.GetAttempts(), // a renewed URL may fail with the same error
		Error:        t.GetError(),
		Attention:    t.GetAttention(),
		WaitReason:   t.GetWaitReason(),
		RetryTime:    t.GetRetryTime(),
		Progress:     t.GetProgress(),
		Owner:        t.GetOwner(),
	}
	w.pauses[t.GetId()] = pause
	return proto.Equal(before, pause)
}

// remaining returns the pending ids in their original order.
func (w *watch) remaining(ids []string) []string {
	return slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return !w.pending[id] })
}
