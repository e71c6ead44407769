package plan

import (
	"strings"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// move is the [policy] for a sync that removes its source files. Its index holds only unfinished files: an
// entry is dropped by the first run after its source is gone. See move_states.go for when a source may be
// removed.
type move struct{ deliverer }

// inherit drops records made while the sync was a mirror. Mirrors adopt files by size and time, which is not
// enough to justify removing the source.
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

// decideAbsent retries the removal of a delivered file whose source is missing. The earlier removal was not
// recorded and may have left the source under a temporary name.
func (move) decideAbsent(_ *Rules, e *Entry) {
	if e.Synced.AllowsRemoval() {
		e.Succeed(Unchanged, e.Synced)
		return
	}
	e.Synced = nil
	e.ignore()
}

// decidePresent always compares content before adopting a file. Different files can have the same size and
// time, and a move removes the source of an adopted file.
func (move) decidePresent(r *Rules, e *Entry, _ bool) {
	s := e.Source
	delivered := r.Delivered(e)
	switch {
	case delivered && e.hasSyncedSource():
		// An earlier run delivered this version but failed to remove the source. Copying it again could
		// deliver it twice, so only retry the removal.
		e.Succeed(Unchanged, e.Synced)
	case delivered && s.Kind == content.Regular && (s.Size == e.Synced.Destination.Size || e.MayHaveGrown()):
		// An earlier run delivered the file but left the source, which was then touched or appended to.
		// Treated as a new file, it would conflict with its own earlier copy in every run. Verify checks
		// whether the source equals or starts with the copy. See syncactor's TestAfterARefusedRemoval, case
		// "the source grows".
		e.Action = Verify
		e.Outcome = Changed
	default:
		r.decideArrival(e)
	}
}

// MayHaveGrown reports whether the destination is this move's copy of a source that has since grown. If the
// copy is a prefix of the source, it can be replaced safely.
func (e *Entry) MayHaveGrown() bool {
	return e.hasSyncedDestination() && e.Source.Size > e.Destination.Size
}

func (move) keepsEntry(_, _ *Entry) bool { return false }

func (move) errDiffers() *errcode.Error {
	return errcode.Errorf(errcode.DestExists, "not moved: a different file with this name exists at the destination; "+
		"move it away, keep both with --backup-suffix '.{time}', or replace it with --if-exists overwrite")
}

func (move) checkSourcePreviewed(e, shown *Entry) *errcode.Error {
	switch {
	case e.Action == Copy && !shown.removes(e.Source):
		return NotPreviewed("moved")
	case e.IsRemoving():
		copied := e.Synced.Source
		// Removing another hard link changes the file's ctime but not its content.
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

// finalSteps removes source files before copying their marker file, because a recipient may collect the files
// as soon as it sees the marker, and a source is removed only while its copy exists. An inbox recipient waits
// for events instead, so markers are copied first and included in the StepRemove events.
func (move) finalSteps(s *Spec) []Step {
	switch {
	case s.DoneFile == "":
		return []Step{StepRemove}
	case s.AwaitsEvents():
		return []Step{StepCopyDone, StepRemove, StepRemoveDone}
	}
	return []Step{StepRemove, StepCopyDone, StepRemoveDone}
}

// planRestore plans Restore for a source file that an interrupted removal left under a temporary name.
// original is its previous path.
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
		// RecoverCopy is still pending for this file. Restoring it now could give it a different name and
		// deliver it twice.
		if earlier.Synced == nil {
			e.Action = NoAction
		}
	}
	p.add(e)
}

// noteUnremoved saves, for planRestore, an entry whose source may have a temporary name. That name starts
// with the entry's path, so the entry is dropped once the planner is past all such paths.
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

// renamesLink reports whether e's source is a symlink that is renamed along with its folder.
func (r *Rules) renamesLink(e *Entry) bool {
	return r.Renames && r.RemoveSourceDirs && r.Links == "" && e.Source.Kind == content.Link && e.Destination == nil
}
