package plan

import (
	"godwit/transfer/content"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// deliverer implements the [policy] methods that are shared by [move] and [feed].
type deliverer struct{}

func (deliverer) deliveryRun(run int64) int64 { return run }

func (deliverer) attempted(_ *Rules, e *Entry) bool { return e.isUnfinished() && !e.foundOtherFile() }

// resume checks whether an interrupted run already copied the file, so that it is not copied twice.
func (d deliverer) resume(p *planner, last *Entry, from, to side) (_ *Entry, planned bool) {
	listed := from.known && to.known
	interrupted := d.attempted(p.rules, last) && last.Source.Kind == content.Regular
	if !listed || !interrupted {
		return last, false
	}
	notWritten := from.version != nil && !last.MayHaveWritten(to.version)
	if notWritten || p.rules.Excludes(last.Path, from.version) || p.rules.CheckPath(last.Path) != nil {
		return last, false
	}
	e, _ := p.rules.carryOver(last)
	e.Action = RecoverCopy
	e.Outcome = New
	e.Run = p.rules.Run
	p.add(e)
	return last, true
}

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
		// The sender rewrote this file as part of a new set, but the recipient has not picked up the old copy yet. Copy
		// it even if it is identical. Otherwise the recipient would take the existing copy along with the old set,
		// leaving the new set incomplete.
		r.replace(e, Changed)
	case s.Kind == content.Link:
		e.Succeed(Adopted, r.InSync(*s, *d))
	default:
		e.Action = Verify
		e.Outcome = Adopted
	}
}

// mustCopyRewritten reports whether a rewritten source file must be copied even if its content is unchanged.
func (r *Rules) mustCopyRewritten() bool {
	if r.DoneFile == "" {
		return false
	}
	// A folder-wide marker such as _SUCCESS promises that all files are present, so rewritten files must be copied
	// again. With per-file markers that is unnecessary, so skip it unless overwriting is allowed: the copy would fail
	// until the recipient picks up the old file.
	return !r.Filter.Done.CoversOneFile() || r.IfExists != request.IfExistsFail
}

func (e *Entry) hasSyncedSource() bool {
	was := e.Synced
	if was == nil || was.Superseded {
		return false
	}
	return was.Source.Same(e.Source) || was.Source.SameListing(e.Source)
}

func (e *Entry) hasSyncedDestination() bool {
	return e.Synced != nil && e.Destination != nil && e.Synced.Destination.Same(e.Destination)
}

// mayHaveConsumed reports whether the server may have deleted the source file because it was read, as some SFTP servers do.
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
