package plan

import (
	"godwit/transfer/content"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// deliverer implements the behavior shared by syncs that copy each file only once. It never modifies the source.
type deliverer struct{}

func (deliverer) deliveryRun(run int64) int64 { return run }

func (deliverer) attempted(_ *Rules, e *Entry) bool { return e.isUnfinished() && !e.foundOtherFile() }

// resume schedules a check of the destination if an interrupted sync may have copied the file without recording it. The
// destination is not consulted for paths that no longer exist at the source.
func (d deliverer) resume(p *planner, last *Entry, from, to side) (_ *Entry, planned bool) {
	if !from.known || !to.known || !d.attempted(p.rules, last) || last.Source.Kind != content.Regular {
		return last, false
	}
	if (from.version != nil && !last.MayHaveWritten(to.version)) || p.rules.Excludes(last.Path, from.version) || p.rules.CheckPath(last.Path) != nil {
		return last, false
	}
	e, _ := p.rules.carryOver(last)
	e.Action = RecoverCopy
	e.Outcome = New
	e.Run = p.rules.Run
	p.add(e)
	return last, true
}

// decideUndelivered chooses the action for a source file that has not been delivered yet.
func (r *Rules) decideUndelivered(e *Entry) {
	s := e.Source
	d := e.Destination
	switch {
	case d == nil:
		e.Action = Copy
		e.Outcome = New
	case r.IfExists == request.IfExistsSkip, !mayBeEqual(s, d):
		r.replace(e, Changed)
	case r.Outbox && r.mustCopyRewritten() && !r.Filter.Done.Matches(e.Path) && modifiedAfter(s, d):
		// The destination file is left over from an earlier batch that the recipient has not picked up yet. Copy the file anyway;
		// otherwise it would be picked up with the old batch and be missing from the new one.
		r.replace(e, Changed)
	case s.Kind == content.Link:
		e.Succeed(Adopted, r.InSync(*s, *d))
	default:
		e.Action = Verify
		e.Outcome = Adopted
	}
}

// mustCopyRewritten reports whether a rewritten source file must be copied even if an identical older copy exists. This is needed
// when one done file (such as _SUCCESS) covers several files, so that each batch is complete. With one done file per file it is
// skipped if overwriting is forbidden, since the copy would fail until the old file is picked up.
func (r *Rules) mustCopyRewritten() bool {
	return r.DoneFile != "" && (!r.Filter.Done.CoversOneFile() || r.IfExists != request.IfExistsFail)
}

func (e *Entry) hasSyncedSource() bool {
	was := e.Synced
	return was != nil && !was.Superseded && (was.Source.Same(e.Source) || was.Source.SameListing(e.Source))
}

func (e *Entry) hasSyncedDestination() bool {
	return e.Synced != nil && e.Destination != nil && e.Synced.Destination.Same(e.Destination)
}

// mayHaveConsumed reports whether reading the source file may have deleted it. That never happens in local folders or buckets,
// where a missing file was probably moved by another process.
func (deliverer) mayHaveConsumed(e *Entry, source place.Scheme) bool {
	return e.Opened && !source.IsStore()
}

func (deliverer) mayPostdateDoneFile(e *Entry, doneFile *File) bool {
	return e.mayBeCopied() && modifiedAfter(e.Source, &doneFile.Version)
}

func (deliverer) progressOf(r *Rules, e *Entry, listed *content.Version) fileStates {
	switch {
	case e.Outcome == Skipped:
		return fileDeferred
	case !e.IsInSync() || e.Synced == nil, r.SourceChanged(*listed, e.Synced.Source):
		return fileNotCopied
	}
	return fileArrived | fileUnremoved
}
