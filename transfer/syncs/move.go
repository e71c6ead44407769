package syncs

import (
	"strings"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// move is the [policy] of a sync that removes its source files. Its index has only unfinished work. The file
// move_states.go says when a source may be removed.
type move struct{}

func (move) inherit(was *Synced) *Synced {
	if !was.isArrival() {
		return nil
	}
	return was
}

func (move) arrival(run int64) int64 { return run }

func (move) attempted(_ *Rules, e *Entry) bool { return e.isUnfinished() && !e.foundOtherFile() }

func (move) resume(p *planner, last *Entry, from, to side) (_ *Entry, planned bool) {
	return last, p.resumeMove(last, from, to)
}

// decideAbsent repeats a removal that is not recorded, because it may have stopped halfway.
func (move) decideAbsent(_ *Rules, e *Entry) {
	if e.Synced.AllowsRemoval() {
		e.Succeed(Unchanged, e.Synced)
		return
	}
	e.Synced = nil
	e.ignore()
}

// decidePresent adopts no file by its size or time, which can only show a difference.
func (move) decidePresent(r *Rules, e *Entry, _ bool) {
	s := e.Source
	delivered := r.Delivered(e)
	switch {
	case delivered && e.hasSyncedSource():
		e.Succeed(Unchanged, e.Synced)
	case delivered && s.Kind == content.Regular && (s.Size == e.Synced.Destination.Size || e.MayHaveGrown()):
		e.Action = Verify
		e.Outcome = Changed
	default:
		r.decideArrival(e)
	}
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
	case s.Kind == content.Link:
		e.Succeed(Adopted, r.InSync(*s, *d))
	default:
		e.Action = Verify
		e.Outcome = Adopted
	}
}

// MayHaveGrown reports whether the destination is the move's own copy of a source that was not removed and
// is larger now. If the source begins with that content, replacing the copy loses nothing.
func (e *Entry) MayHaveGrown() bool {
	return e.hasSyncedDestination() && e.Source.Size > e.Destination.Size
}

func (e *Entry) hasSyncedSource() bool {
	was := e.Synced
	return was != nil && !was.Superseded && (was.Source.Same(e.Source) || was.Source.SameListing(e.Source))
}

func (e *Entry) hasSyncedDestination() bool {
	return e.Synced != nil && e.Destination != nil && e.Synced.Destination.Same(e.Destination)
}

func (move) keepsEntry(_, _ *Entry) bool { return false }

func (move) errDiffers() *errcode.Error {
	return errcode.Errorf(errcode.DestExists, "the destination has another file with this name, so the source was kept; "+
		"move that file away, keep both with --backup-suffix '.{time}', or replace it with --if-exists overwrite")
}

// mayHaveConsumed excepts stores: reading takes nothing from them, and another move may have taken the file.
func (move) mayHaveConsumed(e *Entry, source place.Scheme) bool { return e.Opened && !source.IsStore() }

func (move) mayBeLaterDelivery(e *Entry, doneFile *File) bool {
	return e.mayBeCopied() && modifiedAfter(e.Source, &doneFile.Version)
}

func (move) progressOf(r *Rules, e *Entry, listed *content.Version) fileStates {
	switch {
	case e.Outcome == Skipped:
		return fileLeft
	case !e.IsInSync() || e.Synced == nil, r.SourceChanged(*listed, e.Synced.Source):
		return fileLate
	}
	return fileArrived | fileUnremoved
}

func (move) checkSourceShown(e, shown *Entry) *errcode.Error {
	switch {
	case e.Action == Copy && !shown.removes(e.Source):
		return NotPreviewed("moved")
	case e.IsRemoving():
		copied := e.Synced.Source
		copied.Changed = time.Time{} // the removal of another hard link changes it
		if !shown.removes(&copied) {
			return NotPreviewed("removed from the source")
		}
	}
	return nil
}

func (move) predict(r *Rules, e *Entry) {
	e.Removed = e.Action == Copy || e.Action == RecoverCopy || e.removable()
	e.Renamed = r.Renames && e.Action == Copy
}

// finalSteps removes the sources of files before it copies their done file, because a recipient may take the
// files as soon as it sees that. One that waits for events does not, and the events of StepRemove have to name
// the done files.
func (move) finalSteps(s *Spec) []Step {
	switch {
	case s.DoneFile == "":
		return []Step{StepRemove}
	case s.awaitsEvents():
		return []Step{StepCopyDone, StepRemove, StepRemoveDone}
	}
	return []Step{StepRemove, StepCopyDone, StepRemoveDone}
}

// resumeMove plans the action RecoverCopy if an earlier run may have written a copy without recording it, and
// reports whether it did. The destination is not looked up for a path that the source has lost.
func (p *planner) resumeMove(last *Entry, from, to side) bool {
	if last.Synced.AllowsRemoval() {
		p.noteUnremoved(last)
	}
	if !from.known || !to.known || !p.rules.policy().attempted(p.rules, last) || last.Source.Kind != content.Regular {
		return false
	}
	if (from.version != nil && !last.MayHaveWritten(to.version)) || p.rules.Excludes(last.Path, from.version) || p.rules.CheckPath(last.Path) != nil {
		return false
	}
	e, _ := p.rules.carry(last)
	e.Action = RecoverCopy
	e.Outcome = New
	e.Run = p.rules.Run
	if !last.Synced.AllowsRemoval() {
		p.noteUnremoved(&Entry{Path: e.Path})
	}
	p.add(e)
	return true
}

// planRestore plans a file that an interrupted removal has renamed.
func (p *planner) planRestore(path, original string) {
	if !p.rules.Filter.SelectsPath(original) {
		return
	}
	e := Entry{Path: path, Action: Restore, Outcome: Unstable, Run: p.rules.Run}
	for _, earlier := range p.unremoved {
		if earlier.Path != original {
			continue
		}
		e.Synced = earlier.Synced
		if earlier.Synced == nil { // this run recovers the copy; under a spare name the file would arrive again
			e.Action = NoAction
		}
	}
	p.add(e)
}

// noteUnremoved remembers an entry whose source may be set aside, until the plan has passed all paths that
// begin with its path.
func (p *planner) noteUnremoved(last *Entry) {
	for n := len(p.unremoved); n > 0 && !strings.HasPrefix(last.Path, p.unremoved[n-1].Path); n-- {
		p.unremoved = p.unremoved[:n-1]
	}
	p.unremoved = append(p.unremoved, last)
}

func (c *Counts) countMove(e *Entry, run int64) {
	if e.ArrivedIn(run) {
		c.Arrived++
	}
	if e.removable() {
		c.Removable++
	}
	if e.IsRemoving() {
		c.Removing++
	}
	if e.Copied && (e.Outcome == Failed || e.Outcome == Unstable) {
		c.UnremovedBytes += e.Size()
	}
	if e.Removed {
		c.Removed++
	}
	if e.Removed && e.Stripped {
		c.Stripped++
	}
	if e.Renamed {
		c.Renamed.add(Amount{1, e.Size()})
	}
}
