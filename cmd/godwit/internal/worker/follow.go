package worker

import (
	"context"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"godwit/client"
	"godwit/cmd/godwit/internal/session"
	"godwit/cmd/godwit/internal/submit"
	"godwit/node/background"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

// watchSize is the maximum number of transfers per watch stream.
const watchSize = 5000

// follow runs the background jobs listed in a ticket file until each one finishes or is paused by the user.
func (k *worker) follow(ctx context.Context, t *background.Ticket) (*result, error) {
	r := &result{runner: k.runner, incomplete: t.Incomplete, syncs: make([]*pb.Sync, len(t.Syncs))}
	var once sync.Once // notify about waiting only once, not per file or attempt
	waiting := func(v submit.Result) { once.Do(func() { k.tell(ctx, t, v.String()) }) }
	g, followCtx := errgroup.WithContext(ctx)
	g.Go(func() (err error) {
		r.transfers, err = k.followTransfers(followCtx, t, waiting)
		return err
	})
	for i, run := range t.Syncs {
		g.Go(func() (err error) {
			r.syncs[i], err = submit.KeepSyncGoing(followCtx, k.runner, k.session, run, k.Inherited(t.Name), waiting)
			if client.CodeOf(err) == string(errcode.SyncNotFound) {
				r.syncs[i] = &pb.Sync{Name: run.Name, Status: pb.Sync_CANCELED}
				return nil
			}
			return err
		})
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	for _, last := range r.transfers {
		k.runner.AwaitWebhook(ctx, k.session, last)
	}
	return r, context.Cause(ctx)
}

// followTransfers waits for a ticket's transfers and returns their last states.
func (k *worker) followTransfers(ctx context.Context, t *background.Ticket, waiting func(submit.Result)) ([]*pb.Transfer, error) {
	last := make(map[string]*pb.Transfer, len(t.Transfers))
	open := make(map[string]bool, len(t.Transfers))
	for _, id := range t.Transfers {
		open[id] = true
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	states := make(chan *pb.Transfer)
	for ids := range slices.Chunk(t.Transfers, watchSize) {
		// If there are several transfers, request only their brief states, unless the full states are needed for the
		// event passed to the --then command.
		req := &pb.WatchTransfersRequest{Ids: ids, Brief: len(t.Transfers) > 1 && t.Then == ""}
		go func() {
			if err := k.watch(ctx, req, states); err != nil {
				cancel(err)
			}
		}()
	}
	for len(open) > 0 {
		select {
		case state := <-states:
			last[state.GetId()] = state
			open[state.GetId()] = true
			if session.WouldHaveFailed(state) {
				waiting(submit.TransferResult(state))
			}
			if client.Terminal(state.GetStatus()) || pausedByUser(state) {
				delete(open, state.GetId())
			}
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
	var all []*pb.Transfer
	for _, id := range t.Transfers {
		all = append(all, last[id])
	}
	return all, nil
}

func pausedByUser(t *pb.Transfer) bool {
	return t.GetStatus() == pb.Transfer_PAUSED && slices.Contains(t.GetPauseReasons(), pb.Transfer_APPLICATION)
}

// watch sends transfer states on states until all transfers finish. It resumes any that no command is running.
func (k *worker) watch(ctx context.Context, req *pb.WatchTransfersRequest, states chan<- *pb.Transfer) error {
	send := func(t *pb.Transfer) {
		select {
		case states <- t:
		case <-ctx.Done():
		}
	}
	for len(req.GetIds()) > 0 {
		var failure error
		for t, err := range k.session.Resuming(ctx, k.session.WatchWith(ctx, req)) {
			failure = err
			if err == nil {
				send(t)
			}
		}
		if client.CodeOf(failure) != string(errcode.NotFound) {
			return failure
		}
		// A deleted transfer aborts the whole watch. Treat it as canceled and watch the others again.
		before := len(req.GetIds())
		req.Ids = slices.DeleteFunc(slices.Clone(req.GetIds()), func(id string) bool {
			_, err := k.session.Get(ctx, id)
			deleted := client.CodeOf(err) == string(errcode.NotFound)
			if deleted {
				send(&pb.Transfer{Id: id, Status: pb.Transfer_CANCELED})
			}
			return deleted
		})
		if len(req.GetIds()) == before {
			return failure
		}
	}
	return nil
}
