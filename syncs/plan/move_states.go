package plan

import (
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// This file defines when a move may remove a source file. All of the following must hold:
//
//   - Its state allows it; see removalRules. The state is persisted before the removal.
//   - It still has the copied content. Package filemove renames it before comparing, so no writer can replace
//     it in between. A modified source is kept; see [Entry.Supersede].
//   - For a marker file, all the files it covers were removed; see [Release].
//
// A copy is never considered verified based only on its size, its time, the bytes sent, or what an ordinary sync recorded. A
// verification that failed or dates from an earlier sync run is repeated before the removal.
//
// A rename on one disk or server copies, verifies and removes in one step; see [Rules.EndRenamed].
// syncactor's TestMoveModel tests these rules against crashes and concurrent programs.

// sourceState is the progress of moving a file, derived from its entry's flags.
type sourceState uint8

const (
	// sourceWaiting means the file has not been copied yet. A copy made by an ordinary sync does not count, since it was not
	// verified.
	sourceWaiting sourceState = iota
	// sourceCopied means the file has been copied, but the copy has not been verified.
	sourceCopied
	// sourceVerified means the copy was verified by reading it back or by a server-side checksum.
	sourceVerified
	// sourceAnnounced means the recipient was notified of the verified copy and may have removed it.
	sourceAnnounced
	// sourceTempName means an interrupted removal left the file under a temporary name and no copy is known, so it must be renamed
	// back.
	sourceTempName
	// sourceRemoved means the source file was deleted, archived or renamed.
	sourceRemoved
)

// removalRules specifies, for each state, whether the source may be removed and what must be checked first. With --outbox, the
// copy need not exist any more, but it is still verified if it does.
var removalRules = [...]struct{ allowed, needsProof, needsCopy bool }{
	sourceWaiting:   {},
	sourceCopied:    {allowed: true, needsProof: true, needsCopy: true},
	sourceVerified:  {allowed: true, needsCopy: true},
	sourceAnnounced: {allowed: true},
	sourceTempName:  {},
	sourceRemoved:   {},
}

func (e *Entry) state() sourceState {
	switch {
	case e.Removed:
		return sourceRemoved
	case e.Action == Restore && e.Synced == nil:
		return sourceTempName
	}
	return e.Synced.state()
}

// state returns the source state implied by s, which may be nil.
func (s *Synced) state() sourceState {
	switch {
	case !s.isArrival():
		return sourceWaiting
	case !s.Proven && s.Source.Kind != content.Link: // symlinks have no content to verify
		return sourceCopied
	case !s.Announced:
		return sourceVerified
	}
	return sourceAnnounced
}

func (s *Synced) isArrival() bool { return s != nil && s.Arrived != 0 }

// ArrivedIn reports whether the file was delivered during the given sync run.
func (e *Entry) ArrivedIn(run int64) bool { return e.Synced.isArrival() && e.Synced.Arrived == run }

// AllowsRemoval reports whether s records a copy that permits removing the source. s may be nil.
func (s *Synced) AllowsRemoval() bool { return removalRules[s.state()].allowed && !s.Superseded }

// CopyMayBeGone reports whether the source may be removed even if its copy no longer exists, because the recipient may have taken
// it. Otherwise, a file whose copy is missing is copied again.
func (r *Rules) CopyMayBeGone(e *Entry) bool {
	terms := removalRules[e.Synced.state()]
	// Files are marked as announced before the event is sent, so a mark set during this sync run does not prove that the recipient
	// was notified. Done files are the exception, because they are removed only after the events are sent.
	eventEnded := !e.ArrivedIn(r.Run) || r.Filter.Done.Matches(e.Path)
	return terms.allowed && (r.Outbox || (!terms.needsCopy && eventEnded))
}

// Delivered reports whether the last synced version of the file has reached the recipient and must not be copied again.
func (r *Rules) Delivered(e *Entry) bool {
	if r.IsFeed() {
		return e.Synced != nil
	}
	return r.CopyMayBeGone(e) || (e.Synced.isArrival() && e.hasSyncedDestination())
}

// MustLookAtCopy reports whether the copy must be checked before the source is removed. The check is skipped if the copy was
// verified earlier and the recipient may have taken it, because a different file may now have its name.
func (r *Rules) MustLookAtCopy(e *Entry) bool {
	return !r.CopyMayBeGone(e) || !e.Synced.Proven || e.ArrivedIn(r.Run)
}

// MustProveCopy reports whether the destination file must be verified before the source is removed. An earlier verification
// counts only if it was done during this sync run and the file has not changed since.
func (r *Rules) MustProveCopy(e *Entry, found *content.Version) bool {
	changed := e.Synced.Destination.Compare(found) == content.Unequal
	return removalRules[e.Synced.state()].needsProof || changed || !e.ArrivedIn(r.Run)
}

// removable reports whether the source is awaiting removal.
func (e *Entry) removable() bool {
	return e.IsRemoving() || (e.IsInSync() && removalRules[e.state()].allowed && !e.Synced.Superseded)
}

// IsRemoving reports whether the source's removal is pending. After an interruption, the source may be renamed or gone.
func (e *Entry) IsRemoving() bool { return e.Action == RemoveSource }

// MarkProven records that the copy was verified against its source. It has no effect for an ordinary sync.
func (s *Synced) MarkProven() { s.Proven = s.isArrival() }

// markAnnounced records that the copy exists and will be reported in the next event.
func (e *Entry) markAnnounced() {
	e.Synced = clone(e.Synced)
	e.Synced.Announced = true
}

// planRemoval sets the pending action to RemoveSource.
func (e *Entry) planRemoval() {
	e.Action = RemoveSource
	e.Copied = e.Outcome == New || e.Outcome == Changed
}

// EndRemoved completes the pending action after the source was removed.
func (e *Entry) EndRemoved() {
	e.Action = NoAction
	e.Removed = true
}

// Supersede finishes the pending action and records that the source changed after it was copied, so it must not be removed.
func (e *Entry) Supersede(outcome Outcome) {
	synced := *e.Synced
	synced.Superseded = true
	e.Succeed(outcome, &synced)
}

// LoseCopy marks a file as failed because its copy was deleted or modified. The file must then be copied again.
func (e *Entry) LoseCopy() {
	problem := "source not removed: its copy was deleted or modified; " +
		"the next run copies it again, unless --outbox is set"
	if e.Removed {
		problem = "another program removed the copy after the source was removed, but before an event reported it; " +
			"if a recipient collects files without waiting for events, pass --outbox"
	}
	e.Synced = nil
	e.Fail(errcode.Errorf(errcode.NotRemoved, "%s", problem))
}

// EndRenamed records that a file was moved by renaming it instead of copying it. v is the destination's version.
func (r *Rules) EndRenamed(e *Entry, v content.Version) {
	e.Succeed(e.Outcome, r.InSync(v, v))
	e.Synced.Proven = true // a renamed file needs no verification
	e.Removed = true
	e.Renamed = true
}
