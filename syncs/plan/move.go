package plan

import (
	"strings"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// move is the [policy] for a sync that removes each source file after copying it.
type move struct{ deliverer }

// usableState discards state recorded before --remove-source was turned on. An ordinary sync may consider files equal based on
// size and modification time alone, which is not safe enough for deleting the source.
func (move) usableState(was *Synced) *Synced {
	if !was.isArrival() {
		return nil
	}
	return was
}

func (m move) resume(p *planner, last *Entry, from, to side) (_ *Entry, planned bool) {
	_, planned = m.deliverer.resume(p, last, from, to)
	switch {
	case last.Synced.AllowsRemoval():
		p.rememberUnremoved(last)
	case planned:
		p.rememberUnremoved(&Entry{Path: last.Path})
	}
	return last, planned
}

// decideAbsent retries an interrupted removal, which may have left the source file under a temporary name.
func (move) decideAbsent(_ *Rules, e *Entry) {
	if e.Synced.AllowsRemoval() {
		e.Succeed(Unchanged, e.Synced)
		return
	}
	e.Synced = nil
	e.ignore()
}

// decidePresent never relies on size and modification time alone, because the source is about to be deleted.
func (move) decidePresent(r *Rules, e *Entry, _ bool) {
	s := e.Source
	delivered := r.Delivered(e)
	switch {
	case delivered && e.hasSyncedSource():
		// This version was already copied, but removing the source failed. Retry only the removal, so that the recipient does not get
		// the file twice.
		e.Succeed(Unchanged, e.Synced)
	case delivered && s.Kind == content.Regular && (s.Size == e.Synced.Destination.Size || e.MayHaveGrown()):
		// The file was copied but not removed, and has since been touched or appended to. If it were treated as a new file, it would
		// always conflict with its own earlier copy. Instead, check whether the copy is a prefix of the source. See syncactor's
		// TestAfterARefusedRemoval, case "the source grows".
		e.Action = Verify
		e.Outcome = Changed
	default:
		r.decideUndelivered(e)
	}
}

// MayHaveGrown reports whether the source file has grown since it was copied, while the copy is unchanged. If the copy is a
// prefix of the source, it can be replaced safely.
func (e *Entry) MayHaveGrown() bool {
	return e.hasSyncedDestination() && e.Source.Size > e.Destination.Size
}

func (move) canReuseEntry(_, _ *Entry) bool { return false }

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
		// Removing one hard link changes the ctime of the others, so ignore the ctime.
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

func (move) finalSteps(s *Spec) []Step {
	switch {
	case s.DoneFile == "":
		return []Step{StepRemove}
	case s.AwaitsEvents():
		// The recipient waits for a notification, which must include the marker files, so copy them first.
		return []Step{StepCopyDone, StepRemove, StepRemoveDone}
	}
	// The recipient may take the copies as soon as it sees the marker file, and a source is removed only while its copy exists.
	// Remove the sources first.
	return []Step{StepRemove, StepCopyDone, StepRemoveDone}
}

// planRestore schedules renaming a source file back to original after an interrupted removal left it under a temporary name.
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
		// The file may already have been copied. Restoring it could give it a new name and copy it twice, so wait until that is known.
		if earlier.Synced == nil {
			e.Action = NoAction
		}
	}
	p.add(e)
}

// rememberUnremoved keeps an entry until the listing has passed its temporary name, which starts with the entry's path.
func (p *planner) rememberUnremoved(last *Entry) {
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

// renamesLink reports whether e is a symlink that is moved by renaming it.
func (r *Rules) renamesLink(e *Entry) bool {
	return r.Renames && r.RemoveSourceDirs && r.Links == "" && e.Source.Kind == content.Link && e.Destination == nil
}
