package plan

import (
	"godwit/transfer/content"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// deliverer implements the [policy] methods shared by [feed] and [move]. It never modifies the source.
type deliverer struct{}

func (deliverer) arrival(run int64) int64 { return run }

func (deliverer) attempted(_ *Rules, e *Entry) bool { return e.isUnfinished() && !e.foundOtherFile() }

// resume plans RecoverCopy if an earlier run may have written a copy without recording it. The destination is
// not checked for paths that no longer exist at the source.
func (d deliverer) resume(p *planner, last *Entry, from, to side) (_ *Entry, planned bool) {
	if !from.known || !to.known || !d.attempted(p.rules, last) || last.Source.Kind != content.Regular {
		return last, false
	}
	if (from.version != nil && !last.MayHaveWritten(to.version)) || p.rules.Excludes(last.Path, from.version) || p.rules.CheckPath(last.Path) != nil {
		return last, false
	}
	e, _ := p.rules.carry(last)
	e.Action = RecoverCopy
	e.Outcome = New
	e.Run = p.rules.Run
	p.add(e)
	return last, true
}

// decideArrival chooses the action for a source file that has not been delivered yet.
func (r *Rules) decideArrival(e *Entry) {
	s := e.Source
	d := e.Destination
	switch {
	case d == nil:
		e.Action = Copy
		e.Outcome = New
	case r.IfExists == request.IfExistsSkip, !mayBeEqual(s, d):
		r.replace(e, Changed)
	case r.Outbox && r.needsOwnCopy() && !r.Filter.Done.Matches(e.Path) && modifiedAfter(s, d):
		// The existing file belongs to an earlier set that the recipient has not collected yet. If it were
		// reused as the copy, it would be collected with that set and be missing from the new one.
		r.replace(e, Changed)
	case s.Kind == content.Link:
		e.Succeed(Adopted, r.InSync(*s, *d))
	default:
		e.Action = Verify
		e.Outcome = Adopted
	}
}

// needsOwnCopy reports whether a file rewritten for a new marker file must be copied even if an identical
// older copy exists. Per-file markers are exempt: they cannot announce an incomplete set, and a repeated
// upload would otherwise fail every run until the copy is collected, which may never happen.
func (r *Rules) needsOwnCopy() bool {
	return r.DoneFile != "" && (!r.Filter.Done.CoversOneFile() || r.IfExists != request.IfExistsFail)
}

func (e *Entry) hasSyncedSource() bool {
	was := e.Synced
	return was != nil && !was.Superseded && (was.Source.Same(e.Source) || was.Source.SameListing(e.Source))
}

func (e *Entry) hasSyncedDestination() bool {
	return e.Synced != nil && e.Destination != nil && e.Synced.Destination.Same(e.Destination)
}

// mayHaveConsumed returns false for local folders and buckets, where reading never deletes a file. A missing
// file there was probably taken by another move.
func (deliverer) mayHaveConsumed(e *Entry, source place.Scheme) bool {
	return e.Opened && !source.IsStore()
}

func (deliverer) mayBeLaterDelivery(e *Entry, doneFile *File) bool {
	return e.mayBeCopied() && modifiedAfter(e.Source, &doneFile.Version)
}

func (deliverer) progressOf(r *Rules, e *Entry, listed *content.Version) fileStates {
	switch {
	case e.Outcome == Skipped:
		return fileLeft
	case !e.IsInSync() || e.Synced == nil, r.SourceChanged(*listed, e.Synced.Source):
		return fileLate
	}
	return fileArrived | fileUnremoved
}
