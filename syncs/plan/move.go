package plan

import (
	"strings"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// move is the [policy] of a sync that removes its source files. Its index has only unfinished work: an entry
// stays until its source is gone, and the next run drops it. The file move_states.go says when a source may be
// removed.
type move struct{ deliverer }

// inherit drops a record that a mirror has made before the sync became a move. A mirror also adopts a file by
// its size and time, which is not enough to remove the source.
func (move) inherit(was *Synced) *Synced {
	if !was.isArrival() {
		return nil
	}
	return was
}

func (m move) resume(p *planner, last *Entry, from, to side) (_ *Entry, planned bool) {
	_, planned = m.deliverer.resume(p, last, from, to)
	switch {
	case last.Synced.AllowsRemoval():
		p.noteUnremoved(last)
	case planned:
		p.noteUnremoved(&Entry{Path: last.Path})
	}
	return last, planned
}

// decideAbsent keeps the entry of a delivered file whose source is missing, so that the removal is repeated.
// The earlier removal was not recorded, and may have stopped after it renamed the source to a temporary name.
func (move) decideAbsent(_ *Rules, e *Entry) {
	if e.Synced.AllowsRemoval() {
		e.Succeed(Unchanged, e.Synced)
		return
	}
	e.Synced = nil
	e.ignore()
}

// decidePresent never adopts a file by its size and time. Two different files can agree in both, and a move
// removes the source of an adopted file, so the content is compared.
func (move) decidePresent(r *Rules, e *Entry, _ bool) {
	s := e.Source
	delivered := r.Delivered(e)
	switch {
	case delivered && e.hasSyncedSource():
		// An earlier run has delivered this version, and could not remove the source. The recipient may have
		// taken the copy since, and a second copy would deliver the file twice. Only the removal is left to do.
		e.Succeed(Unchanged, e.Synced)
	case delivered && s.Kind == content.Regular && (s.Size == e.Synced.Destination.Size || e.MayHaveGrown()):
		// An earlier run has delivered the file without removing the source, and the source has since been
		// touched or appended to. As a new arrival, the longer file would fail in every run, because its own
		// earlier copy has its name. Verify finds out whether the source equals the copy or begins with it.
		// TestAfterARefusedRemoval in package syncactor shows this in the case "the source grows".
		e.Action = Verify
		e.Outcome = Changed
	default:
		r.decideArrival(e)
	}
}

// MayHaveGrown reports whether the destination is the move's own copy of a source that was not removed and
// is larger now. If the source begins with that content, replacing the copy loses nothing.
func (e *Entry) MayHaveGrown() bool {
	return e.hasSyncedDestination() && e.Source.Size > e.Destination.Size
}

func (move) keepsEntry(_, _ *Entry) bool { return false }

func (move) errDiffers() *errcode.Error {
	return errcode.Errorf(errcode.DestExists, "the destination has another file with this name, so the source was kept; "+
		"move that file away, keep both with --backup-suffix '.{time}', or replace it with --if-exists overwrite")
}

func (move) checkSourceShown(e, shown *Entry) *errcode.Error {
	switch {
	case e.Action == Copy && !shown.removes(e.Source):
		return NotPreviewed("moved")
	case e.IsRemoving():
		copied := e.Synced.Source
		// Removing another hard link to the file changes its status change time, but not its content.
		copied.Changed = time.Time{}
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

// finalSteps removes the sources of files before it copies their done file. A recipient may take the files as
// soon as it sees the done file, and a source is removed only while its copy is there. The recipient of an
// inbox waits for events instead. There the done files are copied first, so that the events of StepRemove name
// them.
func (move) finalSteps(s *Spec) []Step {
	switch {
	case s.DoneFile == "":
		return []Step{StepRemove}
	case s.AwaitsEvents():
		return []Step{StepCopyDone, StepRemove, StepRemoveDone}
	}
	return []Step{StepRemove, StepCopyDone, StepRemoveDone}
}

// planRestore plans the action Restore for a source that an interrupted removal has left under a temporary
// name. The argument original is the path that the file had before.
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
		// This run is still looking for the copy of the file, with the action RecoverCopy. Restoring the file
		// now could give it another name, under which it would be delivered a second time.
		if earlier.Synced == nil {
			e.Action = NoAction
		}
	}
	p.add(e)
}

// noteUnremoved remembers an entry whose source may have a temporary name, for planRestore. That name begins
// with the path of the entry, so the entry is dropped once the plan has passed all such paths.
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
		c.Renamed.Add(Amount{1, e.Size()})
	}
}

// renamesLink reports whether the source of an entry is a symbolic link that moves with its folder.
func (r *Rules) renamesLink(e *Entry) bool {
	return r.Renames && r.RemoveSourceDirs && r.Links == "" && e.Source.Kind == content.Link && e.Destination == nil
}
