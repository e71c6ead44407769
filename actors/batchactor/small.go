package batchactor

import (
	"context"
	"fmt"
	"math"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/owner"
	"godwit/internal/outflow"
	"godwit/internal/panics"
	"godwit/storage/backend"
	"godwit/syncs/batch"
	"godwit/syncs/plan"
	"godwit/syncs/syncio"
	"godwit/transfer/errcode"
	"godwit/transfer/link"
	"godwit/transfer/namespace"
	"godwit/transfer/request"
)

// copySmall processes the plan entries that do not need a transfer of their own, such as small files.
func (a *batchActor) copySmall(ctx actor.Context, e batch.CopySmall) {
	report := a.Reporter(ctx)
	grace, endGrace := context.WithCancel(a.Scope)
	hooks := syncio.Hooks{
		Grace:       grace,
		Resumed:     e.Interrupted,
		Guard:       a.cfg.Guard,
		Connection:  a.slot.connect,
		Memory:      a.cfg.Memory.Share(a.state.Spec.Name),
		Transferred: a.pacer(a.slot),
		Outflow:     a.measureOutflow(e.Indexes),
		Unshared:    a.slot.noteUnshared,
		Done: func(i int, entry plan.Entry) {
			report(batch.SmallDone{Index: e.Indexes[i], Entry: entry})
		},
		Large: func(i int, entry plan.Entry) {
			report(batch.LargeFound{Index: e.Indexes[i], Entry: entry})
		},
		Waiting: func(path string, err *errcode.Error) {
			report(batch.SmallRetrying{Reason: fmt.Sprintf("retrying %q: %v", path, err)})
		},
	}
	open := a.boundOpener(e.Entries...)
	deletes := a.state.Deletes
	a.slot.unfinished = len(e.Entries)
	most := a.state.MaxConnections()
	stop := a.start(ctx, func(c context.Context) batch.Event {
		defer endGrace()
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
		return batch.SmallEnded{Err: backend.AsError(err), Unsent: isUnsent(hooks.Outflow)}
	})
	a.slot.stop = func() {
		stop()
		time.AfterFunc(owner.PublishGrace, panics.Guard(grace, endGrace))
	}
}

// measureOutflow returns a sent-bytes meter for each entry, or nil if progress is measured in bytes received instead.
func (a *batchActor) measureOutflow(indexes []int) []outflow.Meter {
	if !a.state.Spec.Template.SendsLocalFiles() {
		return nil
	}
	meters := make([]outflow.Meter, len(indexes))
	a.slot.outflow = make(map[int]*outflow.Meter, len(indexes))
	for i, index := range indexes {
		a.slot.outflow[index] = &meters[i]
	}
	return meters
}

// isUnsent reports whether there are meters, and none of their files has reached the server.
func isUnsent(meters []outflow.Meter) bool {
	for i := range meters {
		if meters[i].Connected() {
			return false
		}
	}
	return len(meters) > 0
}

// status returns the batch's status. For local files, progress counts bytes sent rather than bytes read. The exception
// is when reads are rate-limited, because loading a file may then take minutes before anything is sent.
func (a *batchActor) status() batch.Status {
	s := a.slot
	if s == nil || s.outflow == nil || s.path.Limited() || link.OwnRate(&a.state.Spec.Template, a.cfg.Links.Now()) > 0 {
		return a.state.Status(s.bytesRead(), math.MaxInt64)
	}
	var sent int64
	for _, meter := range s.outflow {
		sent += meter.Sent()
	}
	return a.state.Status(s.bytesRead(), sent)
}

// pacer returns a function that counts a slot's bytes and applies all rate limits.
func (a *batchActor) pacer(s *slot) func(context.Context, int) error {
	t := &a.state.Spec.Template
	ns := namespace.Of(a.At.ID)
	host := a.host()
	kind := t.Kind()
	count := a.cfg.Traffic.Received
	if t.Direction == request.Upload {
		count = a.cfg.Traffic.Sent
	}
	s.path = a.cfg.Links.Path(host, t)
	limit := NewRunLimit(t, a.cfg.Links.Now)
	return func(c context.Context, n int) error {
		count(ns, host, int64(n))
		a.cfg.Transferred(ns, kind, int64(n))
		if err := limit.Wait(c, n); err != nil {
			return err
		}
		defer s.read.Add(int64(n))
		return s.path.Wait(c, n)
	}
}
