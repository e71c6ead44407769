package syncactor

import (
	"context"
	"time"

	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/syncs"
)

// asksForPreview reports whether a request with new settings asks for one dry run, and not for a sync
// whose runs are all dry. A sync that copies never becomes such a sync.
func (l *syncLogic) asksForPreview(call *recordpb.SyncCall, spec *syncs.Spec) bool {
	if !spec.DryRun || !call.GetReplace() {
		return false
	}
	copies := !l.state.Spec.DryRun
	scheduled := spec.Every != 0 || spec.Cron != ""
	return copies || (call.GetRun() && !scheduled)
}

// preview starts a dry run, or joins one that has the same settings. A sync has one worker, so runs
// that are requested meanwhile wait for its end.
func (l *syncLogic) preview(spec *syncs.Spec, sealed []byte, change *syncs.SourceChange) *errcode.Error {
	s := l.state
	switch {
	case l.wanted() == runJob:
		return l.refuse(errcode.State, "a run is in progress; wait for its end, or pause it: godwit sync pause "+namespace.Plain(l.At.ID))
	case s.Previewing() && record.SameSync(spec, &s.Preview.Spec):
		s.Preview.Superseded = false
	default:
		s.StartPreview(spec, change, time.Now().UTC())
		l.sealed.Preview = sealed
	}
	return nil
}

// previewIsGone reports whether the worker plans a preview that was canceled or replaced.
func (l *syncLogic) previewIsGone() bool {
	if l.worker.job != previewJob {
		return false
	}
	return !l.state.Previewing() || l.state.Preview.Run.Number != l.worker.number
}

func (l *syncLogic) endPreview(end *runEnd) {
	run := &l.state.Preview.Run
	run.Status = end.status
	run.Reason = end.reason
	run.Err = end.err
	run.Finished = time.Now().UTC()
}

// retirePreview is called before a run starts. The report of a preview outlasts one run, so that its
// caller can still read it if that run has only waited for the preview.
func (l *syncLogic) retirePreview() {
	s := l.state
	s.SupersedePreview()
	if last := s.Last(); last != nil && s.Preview != nil && s.Preview.Run.Number < last.Number {
		s.Preview = nil
	}
}

// checkExpiry begins to remove a draft that has expired, and reports whether it did.
func (l *syncLogic) checkExpiry() bool {
	at := l.state.Expires()
	if at.IsZero() || at.After(time.Now()) || l.work.GetRemoving() {
		return false
	}
	l.work.Removing = true
	return true
}

// preview removes the pages of earlier previews, and plans the dry run. The worker has the last run
// and the work of the sync; both are replaced in its copy of the state.
func (w *syncWorker) preview(ctx context.Context) *runEnd {
	last, p := w.run.Number, w.state.Preview
	w.warn(ctx, "old pages not removed", w.usePages(ctx, func() error { return w.pages.RemoveBetween(ctx, last, p.Run.Number) }))
	change := w.state.SourceChange
	if p.SourceChange != nil {
		index, files := w.forgetSource(ctx, p.SourceChange, p.Run.Number)
		w.state.Index = index
		change = p.SourceChange.Applied(files)
	}
	w.state.Spec = p.Spec
	w.state.Spec.DryRun = true
	w.state.Spec.MaxDelete.SourceChange = change
	w.run = p.Run
	w.work = &recordpb.SyncWork{}
	return w.carryOut(ctx)
}
