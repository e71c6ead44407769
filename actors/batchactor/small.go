package batchactor

import (
	"context"
	"fmt"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/internal/panics"
	"godwit/storage/backend"
	"godwit/storage/syncio"
	"godwit/transfer/batch"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/request"
	"godwit/transfer/syncs"
)

// copySmall executes the entries that need no transfer.
func (l *logic) copySmall(ctx actor.Context, e batch.CopySmall) {
	report := l.Reporter(ctx)
	hooks := syncio.Hooks{
		Resumed:     e.Interrupted,
		Guard:       l.cfg.Guard,
		Connection:  l.slot.connect,
		Memory:      l.cfg.Memory.Share(l.state.Spec.Name),
		Transferred: l.pacer(l.slot),
		Unshared:    l.slot.noteUnshared,
		Done: func(i int, entry syncs.Entry) {
			report(batch.SmallDone{Index: e.Indexes[i], Entry: entry})
		},
		Large: func(i int, entry syncs.Entry) {
			report(batch.LargeFound{Index: e.Indexes[i], Entry: entry})
		},
		Waiting: func(path string, err *errcode.Error) {
			report(batch.SmallRetrying{Reason: fmt.Sprintf("retrying %q: %v", path, err)})
		},
	}
	open := l.boundOpener(e.Entries...)
	deletes := l.state.Deletes
	l.slot.unfinished = len(e.Entries)
	most := l.state.MaxConnections()
	l.slot.stop = l.start(ctx, func(c context.Context) batch.Event {
		syncer, err := open(c)
		switch {
		case err != nil:
		case deletes:
			err = syncer.Delete(c, e.Entries, hooks)
		default:
			hooks.Concurrency = min(most, syncer.Concurrency())
			err = syncer.Apply(c, e.Entries, hooks)
		}
		panics.Raise(err)
		if err == nil || c.Err() != nil {
			return batch.SmallEnded{Stopped: c.Err() != nil}
		}
		return batch.SmallEnded{Err: backend.AsError(err)}
	})
}

// pacer returns the function that counts the bytes of a slot and applies all rate limits.
func (l *logic) pacer(s *slot) func(context.Context, int) error {
	t := &l.state.Spec.Template
	ns := namespace.Of(l.At.ID)
	host := l.host()
	kind := t.Kind()
	count := l.cfg.Traffic.Received
	if t.Direction == request.Upload {
		count = l.cfg.Traffic.Sent
	}
	s.path = l.cfg.Links.Path(host, t)
	limit := NewRunLimit(t, l.cfg.Links.Now)
	return func(c context.Context, n int) error {
		count(ns, host, int64(n))
		if l.cfg.Transferred != nil {
			l.cfg.Transferred(ns, kind, int64(n))
		}
		if err := limit.Wait(c, n); err != nil {
			return err
		}
		defer s.read.Add(int64(n))
		return s.path.Wait(c, n)
	}
}
