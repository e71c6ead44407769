package plan

import (
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// This file says when a move may remove a source. All of these must hold:
//
//   - The state of the source allows it; see removalTerms. A state is recorded before a removal relies on it.
//   - The source still has the content that was copied. Package filemove compares it after setting it aside, so
//     that no writer can replace it in between. A source that differs is kept; see [Entry.Supersede].
//   - A marker of --done-file waits until all its files have left the source; see [Release].
//
// What was sent, a size, a time, a token, the index of a mirror or an error proves nothing about a copy. A proof that
// has failed, or is from an earlier run, is repeated before the removal.
//
// A rename within one place is copy, proof and removal in one request; see [Rules.EndRenamed]. TestMoveModel in
// package syncactor checks these rules against crashes and other programs.

// sourceState is how far the move of a file has come. It is derived from the flags of its entry.
type sourceState uint8

const (
	// sourceWaiting: the move has no copy. A file that a mirror has left at the destination does not count, because
	// a mirror also accepts equal sizes and times.
	sourceWaiting sourceState = iota
	// sourceCopied: the move has written a copy, which may have been damaged on the way.
	sourceCopied
	// sourceProven: the copy was read, or compared by a checksum that its store has computed.
	sourceProven
	// sourceAnnounced: the proven copy was there when an event named it, so its recipient may have taken it.
	sourceAnnounced
	// sourceAside: an interrupted removal has left the file as NAME.godwit-TAG.moving, and the index knows no copy
	// of it. The file gets its name back. With a copy, it has the state of that copy, and the removal is finished.
	sourceAside
	// sourceRemoved: the source was removed, archived or renamed. The next run drops the entry.
	sourceRemoved
)

// removalTerms says whether a source may be removed, and what the run has to find out first. With --outbox, no
// state needs the copy to be there: a write that the destination has confirmed is enough. A copy that is there is
// still proven.
var removalTerms = [...]struct{ allowed, needsProof, needsCopy bool }{
	sourceWaiting:   {},
	sourceCopied:    {allowed: true, needsProof: true, needsCopy: true},
	sourceProven:    {allowed: true, needsCopy: true},
	sourceAnnounced: {allowed: true},
	sourceAside:     {},
	sourceRemoved:   {},
}

func (e *Entry) state() sourceState {
	switch {
	case e.Removed:
		return sourceRemoved
	case e.Action == Restore && e.Synced == nil:
		return sourceAside
	}
	return e.Synced.state()
}

// state returns the state that a copy gives to its source. The record may be nil.
func (s *Synced) state() sourceState {
	switch {
	case !s.isArrival():
		return sourceWaiting
	case !s.Proven && s.Source.Kind != content.Link: // a link has no content to read
		return sourceCopied
	case !s.Announced:
		return sourceProven
	}
	return sourceAnnounced
}

func (s *Synced) isArrival() bool { return s != nil && s.Arrived != 0 }

// ArrivedIn reports whether the event of a run names the entry.
func (e *Entry) ArrivedIn(run int64) bool { return e.Synced.isArrival() && e.Synced.Arrived == run }

// AllowsRemoval reports whether s, which may be nil, is the copy of a source that may still have its content.
func (s *Synced) AllowsRemoval() bool { return removalTerms[s.state()].allowed && !s.Superseded }

// CopyMayBeGone reports whether a copy counts as delivered even if it is gone. Any other source is removed only
// while its copy is there, and is otherwise copied again.
func (r *Rules) CopyMayBeGone(e *Entry) bool {
	terms := removalTerms[e.Synced.state()]
	// A run marks its arrivals as announced before it creates their event, so the mark of the current run does
	// not show that the recipient has been told. Done files are the exception: StepRemoveDone removes them
	// after the events of StepRemove.
	eventEnded := !e.ArrivedIn(r.Run) || r.Filter.Done.Matches(e.Path)
	return terms.allowed && (r.Outbox || (!terms.needsCopy && eventEnded))
}

// Delivered reports whether the content in e.Synced needs no other copy.
func (r *Rules) Delivered(e *Entry) bool {
	if r.IsFeed() {
		return e.Synced != nil
	}
	return r.CopyMayBeGone(e) || (e.Synced.isArrival() && e.hasSyncedDestination())
}

// MustLookAtCopy reports whether the destination has to be asked for the copy before the source is removed. It
// is false for a proven copy of an earlier run that the recipient may have taken, because another file may
// have the name of that copy by now.
func (r *Rules) MustLookAtCopy(e *Entry) bool {
	return !r.CopyMayBeGone(e) || !e.Synced.Proven || e.ArrivedIn(r.Run)
}

// MustProveCopy reports whether the regular file that has been found in the place of the copy has to be proven
// before the source is removed. A proof holds only within its run, and for the version that was read.
func (r *Rules) MustProveCopy(e *Entry, found *content.Version) bool {
	changed := e.Synced.Destination.Compare(found) == content.Unequal
	return removalTerms[e.Synced.state()].needsProof || changed || !e.ArrivedIn(r.Run)
}

// removable reports whether the source waits for its removal.
func (e *Entry) removable() bool {
	return e.IsRemoving() || (e.IsInSync() && removalTerms[e.state()].allowed && !e.Synced.Superseded)
}

// IsRemoving reports whether the removal is the pending action. After an interruption, the source may be aside or gone.
func (e *Entry) IsRemoving() bool { return e.Action == RemoveSource }

// MarkProven notes that the content of a copy was compared with its source. A mirror does not record that.
func (s *Synced) MarkProven() { s.Proven = s.isArrival() }

// markAnnounced notes that the copy is there, and that the next event names it.
func (e *Entry) markAnnounced() {
	e.Synced = clone(e.Synced)
	e.Synced.Announced = true
}

// planRemoval makes the removal the pending action.
func (e *Entry) planRemoval() {
	e.Action = RemoveSource
	e.Copied = e.Outcome == New || e.Outcome == Changed
}

// EndRemoved ends the pending action for a source that is gone.
func (e *Entry) EndRemoved() {
	e.Action = NoAction
	e.Removed = true
}

// Supersede ends the pending action for a source that no longer has the content of its copy.
func (e *Entry) Supersede(outcome Outcome) {
	synced := *e.Synced
	synced.Superseded = true
	e.Succeed(outcome, &synced)
}

// LoseCopy fails an arrival whose copy is gone or has changed. Its source waits again, and no event names it.
func (e *Entry) LoseCopy() {
	problem := "the source was kept, because its copy has since been removed or changed; the next run copies it again, " +
		"unless --outbox says that a recipient collects the copies"
	if e.Removed {
		problem = "another program has removed the copy after the source was removed, and before an event named it; " +
			"if a recipient collects the copies without waiting for events, pass --outbox"
	}
	e.Synced = nil
	e.Fail(errcode.Errorf(errcode.NotRemoved, "%s", problem))
}

// EndRenamed ends the action Copy for a source that has become the destination, with this version.
func (r *Rules) EndRenamed(e *Entry, v content.Version) {
	e.Succeed(e.Outcome, r.InSync(v, v))
	e.Synced.Proven = true // it is the same file
	e.Removed = true
	e.Renamed = true
}
