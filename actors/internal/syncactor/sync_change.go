package syncactor

import (
	"time"

	"godwit/actors/internal/entity"
	"godwit/actors/internal/message"
	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/schedule"
	"godwit/transfer/syncs"
)

// change applies the request of a user to the state.
func (l *syncLogic) change(r *message.EntityRequest) *errcode.Error {
	call := &recordpb.SyncCall{}
	if err := entity.Decode(r, call); err != nil {
		return err
	}
	switch {
	case r.Op == message.OpCreate:
		return l.create(call)
	case r.Op == message.OpCancel && l.state.Previewing() && (l.waits() || l.state.Draft):
		l.state.CancelPreview(time.Now().UTC())
		return nil
	case l.state.Draft:
		return syncNotFound(l.At.ID)
	case r.Op == message.OpRun && call.GetDryRun():
		return l.preview(&l.state.Spec, l.sealed.Sync, nil)
	}
	switch r.Op {
	case message.OpRun:
		l.run()
	case message.OpPause:
		l.state.Paused = true
	case message.OpResume:
		l.resume()
	case message.OpCancel:
		l.state.Queued = false
		l.work.Followed = false
		l.work.Outdated = false
		l.state.CancelPreview(time.Now().UTC())
		l.state.SupersedePreview()
		l.cancel()
	case message.OpApprove:
		return l.approve(call.GetApprovedRun())
	default:
		return entity.Unreadable(r.Op)
	}
	return nil
}

func (l *syncLogic) create(call *recordpb.SyncCall) *errcode.Error {
	spec, err := record.OpenSync(call.GetSealed(), l.At.Key(), l.cfg.Records.Sealer)
	if err != nil {
		return record.Quarantined(l.At.ID, err)
	}
	if l.state == nil {
		l.state = &syncs.State{Created: time.Now().UTC(), Draft: true}
		l.work = &recordpb.SyncWork{}
	}
	s := l.state
	changed := s.Draft || !record.SameSync(spec, &s.Spec)
	switch {
	case s.Draft:
		s.Spec = *spec
		l.sealed.Sync = call.GetSealed()
	case changed && !call.GetReplace():
		return l.refuse(errcode.IDConflict, "a sync with this name has other settings")
	case !spec.SameDestination(&s.Spec):
		return l.refuse(errcode.IDConflict, "a sync with this name has another destination; remove it, or choose another name")
	}
	change, refusal := l.sourceChange(call, spec)
	switch {
	case refusal != nil:
		return refusal
	case l.asksForPreview(call, spec):
		return l.preview(spec, call.GetSealed(), change)
	case change != nil:
		s.SourceChange = change
	}
	if changed && !sameWork(spec, &s.Spec) {
		l.dropWork()
		l.work.QueuedDryRun = spec.DryRun
	}
	s.Spec = *spec
	l.sealed.Sync = call.GetSealed()
	s.Draft = false
	s.SupersedePreview()
	if changed {
		s.NextRun = schedule.Next(spec.Every, spec.Cron, time.Now(), time.Now())
	}
	if call.GetRun() {
		l.run()
	}
	return nil
}

// dropWork gives up everything that was planned or requested with the present settings.
func (l *syncLogic) dropWork() {
	l.cancel()
	l.state.Requeue()
	if last := l.state.Last(); last != nil && last.Status == syncs.StatusHeld {
		last.Status, last.Reason = syncs.StatusCanceled, "the settings changed before the deletions were approved"
	}
}

// sameWork reports whether a plan that was made with one spec is valid for the other.
func sameWork(a, b *syncs.Spec) bool {
	x := *a
	x.Template, x.Every, x.Cron, x.Task, x.Notifications = b.Template, b.Every, b.Cron, b.Task, b.Notifications
	return a.SameEnds(b) && a.Template.Site == b.Template.Site && record.SameSync(&x, b)
}

// run queues a run, and resumes the active one. The active run is not enough for the caller, because
// it may have listed the source before the call.
func (l *syncLogic) run() {
	l.queue(l.state.Spec.DryRun)
	l.resume()
}

func (l *syncLogic) queue(dry bool) {
	l.state.Queue()
	l.work.QueuedDryRun = dry
}

// resume lets runs proceed. An unfinished run is followed by one that lists the source again.
func (l *syncLogic) resume() {
	active := l.state.Active()
	if active != nil && l.work.GetEnding() == "" {
		if !l.state.Queued {
			l.queue(active.DryRun)
		}
		// A run that has never waited is still the right answer to the request that started it.
		if l.waits() || l.work.GetApproved() {
			l.work.Outdated = true
		}
	}
	if active != nil && l.state.Queued {
		l.work.Followed = true
	}
	l.state.Paused = false
	l.state.Interrupted = false
	l.state.SupersedePreview()
	l.startQueued()
}

func (l *syncLogic) cancel() {
	if l.state.Active() != nil && l.work.GetEnding() == "" {
		l.work.Ending = string(syncs.StatusCanceled)
	}
}

// approve resumes a run that is waiting for approval of its deletions, and lets it execute them. A
// nonzero number identifies the run.
func (l *syncLogic) approve(number int64) *errcode.Error {
	last := l.state.Last()
	switch {
	case last != nil && number != 0 && number != last.Number:
		return l.refuse(errcode.State, "the approval is not for the last run; review the deletions of the last run")
	case last != nil && l.work.GetApproved(): // the request is repeated
	case last == nil || last.Status != syncs.StatusHeld || l.work.GetAnnounce():
		return l.refuse(errcode.State, "no deletions wait for approval")
	default:
		last.Status, last.Step, last.Finished, last.Reason = syncs.StatusRunning, syncs.StepDelete, time.Time{}, ""
		l.work.Approved = true
	}
	l.resume()
	return nil
}
