package plan

import (
	"godwit/transfer/content"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// deliverer is the part of a [policy] that a [feed] and a [move] share. It plans no change of the source.
type deliverer struct{}

func (deliverer) arrival(run int64) int64 { return run }

func (deliverer) attempted(_ *Rules, e *Entry) bool { return e.isUnfinished() && !e.foundOtherFile() }

// resume plans the action RecoverCopy if an earlier run may have written a copy without recording it. The
// destination is not looked up for a path that the source has lost.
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

// decideArrival chooses the action for a source whose content has not been delivered.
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
		// The older file belongs to an earlier set that the recipient has yet to collect. If it were adopted as the
		// copy, it would leave with that set, and the new done file would arrive without it.
		r.replace(e, Changed)
	case s.Kind == content.Link:
		e.Succeed(Adopted, r.InSync(*s, *d))
	default:
		e.Action = Verify
		e.Outcome = Adopted
	}
}

// needsOwnCopy reports whether a file that was written again for a new done file cannot adopt an equal older copy.
// A done file for one name announces no set that could be incomplete. If a partner repeats such an upload, a refusal
// would fail every run until the copy is collected, which some recipients never do.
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

// mayHaveConsumed is false for local folders and buckets. Reading does not remove a file there, so a missing
// file has probably been taken by another move.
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
