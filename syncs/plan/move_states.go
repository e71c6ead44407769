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
	// sourceWaiting indicates that the file has not been copied yet. A copy made by a sync with neither --remove-source
	// nor --outbox does not count, since it was not verified.
	sourceWaiting sourceState = iota
	// sourceCopied indicates that the file was copied but the copy is not verified yet.
	sourceCopied
	// sourceVerified means the copy was verified by reading it back or by a server-side checksum.
	sourceVerified
	// sourceAnnounced means the recipient was notified of the copy.
	sourceAnnounced
	// sourceTempName means an interrupted removal left the file under a temporary name.
	sourceTempName
	// sourceRemoved means the source file was deleted, archived or renamed.
	sourceRemoved
)

// removalRules specifies, for each state, whether the source may be removed. needsProof means that the copy must be
// verified first. needsCopy means that the copy must still exist, which is not required with --outbox.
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

// ArrivedIn reports whether the file was delivered by the given run of a sync with --remove-source or --outbox.
func (e *Entry) ArrivedIn(run int64) bool { return e.Synced.isArrival() && e.Synced.Arrived == run }

// AllowsRemoval reports whether the source file may be removed. s may be nil.
func (s *Synced) AllowsRemoval() bool { return removalRules[s.state()].allowed && !s.Superseded }

// CopyMayBeGone reports whether the recipient may have picked up the copy, in which case a missing copy is not an error.
func (r *Rules) CopyMayBeGone(e *Entry) bool {
	terms := removalRules[e.Synced.state()]
	// The Announced flag is set before the notification is actually sent, so it cannot be trusted until the next run.
	// Marker files are an exception, because they are removed only after all notifications are sent.
	eventEnded := !e.ArrivedIn(r.Run) || r.Filter.Done.Matches(e.Path)
	released := !terms.needsCopy && eventEnded
	mayBeCollected := r.Outbox || released
	return terms.allowed && mayBeCollected
}

// Delivered reports whether the file has reached the recipient and must not be copied again.
func (r *Rules) Delivered(e *Entry) bool {
	if r.IsFeed() {
		return e.Synced != nil
	}
	copyIsThere := e.Synced.isArrival() && e.hasSyncedDestination()
	return r.CopyMayBeGone(e) || copyIsThere
}

// MustLookAtCopy reports whether the copy must be checked before the source is removed. There is no point in checking a
// verified copy that the recipient may have picked up, because a different file may have taken its name.
func (r *Rules) MustLookAtCopy(e *Entry) bool {
	return !r.CopyMayBeGone(e) || !e.Synced.Proven || e.ArrivedIn(r.Run)
}

// MustProveCopy reports whether the copy's content must be verified before the source is removed.
func (r *Rules) MustProveCopy(e *Entry, found *content.Version) bool {
	changed := e.Synced.Destination.Compare(found) == content.Unequal
	return removalRules[e.Synced.state()].needsProof || changed || !e.ArrivedIn(r.Run)
}

func (e *Entry) removable() bool {
	if e.IsRemoving() {
		return true
	}
	return e.IsInSync() && removalRules[e.state()].allowed && !e.Synced.Superseded
}

// IsRemoving reports whether the source's removal is pending. After an interruption, the source may be renamed or gone.
func (e *Entry) IsRemoving() bool { return e.Action == RemoveSource }

// MarkProven records that the copy was verified against its source.
func (s *Synced) MarkProven() { s.Proven = s.isArrival() }

func (e *Entry) markAnnounced() {
	e.Synced = clone(e.Synced)
	e.Synced.Announced = true
}

func (e *Entry) planRemoval() {
	e.Action = RemoveSource
	e.Copied = e.Outcome == New || e.Outcome == Changed
}

// EndRemoved completes the pending action after the source was removed.
func (e *Entry) EndRemoved() {
	e.Action = NoAction
	e.Removed = true
}

// Supersede records that the source changed after it was copied and must not be removed.
func (e *Entry) Supersede(outcome Outcome) {
	synced := *e.Synced
	synced.Superseded = true
	e.Succeed(outcome, &synced)
}

// LoseCopy marks a file as failed because its copy was deleted or modified.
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

// EndRenamed records that a file was moved by renaming it. v is its version at the destination.
func (r *Rules) EndRenamed(e *Entry, v content.Version) {
	e.Succeed(e.Outcome, r.InSync(v, v))
	e.Synced.Proven = true // a renamed file needs no verification
	e.Removed = true
	e.Renamed = true
}
