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

// watchSize is how many transfers are followed through one stream.
const watchSize = 5000

// follow keeps the work of a ticket going, until each part has ended or a user has paused it.
func (k *worker) follow(ctx context.Context, t *background.Ticket) (*result, error) {
	r := &result{runner: k.runner, incomplete: t.Incomplete, syncs: make([]*pb.Sync, len(t.Syncs))}
	var once sync.Once // a desktop is told that the work waits, but not of each file or attempt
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

// followTransfers returns the last state of each transfer of a ticket.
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
		// Only the event of a shell command needs the whole state of each file of a list.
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

// watch sends the states of transfers until all have ended, and resumes those that no command works on.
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
		// One deleted transfer ends the whole watch. It counts as canceled, and the others are watched again.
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
