package batchactor

import (
	"context"
	"errors"
	"math"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/copying/ends"
	"godwit/actors/record"
	"godwit/internal/panics"
	"godwit/storage/backend"
	"godwit/syncs/batch"
	"godwit/syncs/filetree"
	"godwit/syncs/plan"
	"godwit/syncs/syncio"
	"godwit/transfer"
	"godwit/transfer/errcode"
)

// copyLarge starts a transfer to copy a large file.
func (a *batchActor) copyLarge(ctx actor.Context, e batch.CopyLarge) {
	large := &largeCopy{CopyLarge: e, cfg: a.cfg, spec: a.state.Spec, report: a.Reporter(ctx)}
	if e.Begun {
		large.since = a.state.Created
	}
	open := a.boundOpener(e.Entry)
	scope := a.Scope
	a.stopLarge[e.Index] = a.start(ctx, func(c context.Context) batch.Event {
		syncer, err := open(c)
		if err == nil {
			err = large.run(scope, c, syncer)
		}
		panics.Raise(err)
		ended := batch.LargeEnded{Index: e.Index, Entry: large.Entry, Exhausted: large.exhausted, Internal: large.internal, Transferred: large.transferred}
		if err != nil && c.Err() == nil {
			ended.Err = backend.AsError(err)
		}
		return ended
	})
}

// largeCopy copies one large file using a transfer. It runs outside the actor.
type largeCopy struct {
	batch.CopyLarge
	cfg    *Config
	spec   *plan.Spec
	report func(any)
	// since is the batch's creation time if an earlier attempt to copy this file may already have started a transfer
	// for it. It is zero on the first attempt.
	since time.Time
	// exhausted is set if the transfer failed after using all its retries.
	exhausted bool
	// internal is set if the copy failed because of a problem inside the cluster, such as an unreachable node, rather
	// than a problem with the source or the destination.
	internal bool
	// transferred is the number of bytes that the transfer moved while it was watched.
	transferred int64
}

// run copies the file and sets the entry's outcome, or returns an error that affects the whole sync run. scope is
// canceled when the actor stops; ctx is also canceled when this copy is stopped.
func (c *largeCopy) run(scope, ctx context.Context, syncer *syncio.Syncer) error {
	for replans := 0; ; replans++ {
		err := c.attempt(scope, ctx, syncer)
		if !errors.Is(err, errOvertaken) {
			return err
		}
		if replans == errcode.MaxRestarts {
			c.Entry.Fail(syncio.KeepsChanging())
			return nil
		}
		if err := syncer.Overtaken(ctx, &c.Entry, c.cfg.Guard); err != nil || c.Entry.Action == plan.NoAction {
			return err
		}
	}
}

// errOvertaken indicates that another writer modified the destination, so it is no longer the version that the transfer
// expected to replace.
var errOvertaken = errors.New("destination was modified by another writer")

// attempt is like run, but may return errOvertaken.
func (c *largeCopy) attempt(scope, ctx context.Context, syncer *syncio.Syncer) error {
	if refusal := syncer.Previewed.Check(&c.Entry, &c.spec.Options); refusal != nil { // the run was bound to a preview on resume
		c.Entry.Fail(refusal)
		return nil
	}
	if err := syncer.KeepNewer(ctx, &c.Entry); err != nil || c.Entry.Action == plan.NoAction {
		return err
	}
	spec, invalid := c.spec.File(c.Transfer, &c.Entry)
	if invalid != nil {
		c.Entry.Fail(invalid)
		return nil
	}
	spec.RateLimit = c.spec.Template.RateLimit
	spec.RateSchedule = c.spec.Template.RateSchedule
	watching, stopWatching := context.WithCancel(ctx)
	defer stopWatching()
	var outage *errcode.Error
	var opened bool
	earlier := math.MaxInt // outage count from earlier runs
	earlierBytes := int64(math.MaxInt64)
	// Validate the new transfer using the backends of the CLI command that is running the sync.
	end, err := c.cfg.Transfers.Run(ends.OnBehalfOf(scope, &spec), watching, &spec, c.since, func(view *record.View) {
		s := &view.State
		c.report(batch.LargeProgress{
			Index:   c.Index,
			Done:    s.Done() + view.InFlight,
			Reason:  batch.WaitReason(s),
			Failing: s.Stalled && s.Err != nil,
			Delayed: s.Delayed,
		})
		opened = s.SourceOpened() // reset if the request is rejected
		earlier = min(earlier, s.Outages)
		earlierBytes = min(earlierBytes, s.OnWire)
		c.transferred = s.OnWire - earlierBytes
		e := batch.Outage(s)
		if e != nil && (syncer.AwaitsRoom(e) || !errcode.Retry(e.Code.Class(), s.Outages-earlier, spec.Retries)) {
			outage = e
			stopWatching()
		} else if s.Overdue && s.Err != nil { // the sync run waits instead, with its own attention state and deadline
			outage = s.Err
			stopWatching()
		}
	})
	if err == nil {
		opened = end.SourceOpened()
	}
	c.Entry.Opened = c.Entry.Opened || opened
	replaces := c.Entry.Destination != nil && spec.ReplaceETag != ""
	switch {
	case err != nil && outage != nil && syncer.ConcernsRun(ctx, outage):
		c.exhausted = true
		return outage
	case err != nil && outage != nil:
		c.cfg.Transfers.Pause(ctx, []string{spec.ID})
		return syncer.FinishFailed(ctx, &c.Entry, outage)
	case err != nil && ctx.Err() == nil && batch.MayBeInternal(backend.AsError(err)):
		c.internal = !syncer.ConcernsRun(ctx, backend.AsError(err))
		return err
	case err != nil && (ctx.Err() != nil || filetree.StopsRun(backend.AsError(err))):
		return err
	case err != nil:
		return syncer.FinishFailed(ctx, &c.Entry, backend.AsError(err))
	case end.Phase == transfer.PhaseFailed && end.Err.Code == errcode.DestExists && replaces:
		return errOvertaken
	case end.Phase == transfer.PhaseFailed && syncer.ConcernsRun(ctx, end.Err):
		c.exhausted = true
		return end.Err
	case end.Phase == transfer.PhaseFailed:
		return syncer.FinishFailed(ctx, &c.Entry, end.Err)
	}
	if end.Phase == transfer.PhaseCompleted && !end.Skipped {
		c.Entry.Unrecorded = true
	}
	if unusable := batch.CheckResult(end); unusable != nil {
		c.Entry.Fail(unusable)
		return nil
	}
	if err := c.cfg.Guard(ctx); err != nil {
		return err
	}
	if end.Skipped {
		return syncer.FinishExisting(ctx, &c.Entry)
	}
	c.Entry.Source = batch.CopiedVersion(*c.Entry.Source, end)
	stored := backend.Info{Size: end.Done(), ETag: end.Gen.Stored, CRC64: end.CRC64, HasCRC64: end.HasCRC64}
	return syncer.Finish(ctx, &c.Entry, stored)
}
