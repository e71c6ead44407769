package plan

import (
	"strings"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// move is the [policy] for a sync that removes each source file after copying it. It forgets a file once its source is gone. See
// move_states.go for when a source may be removed.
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

// decideAbsent retries the removal of a copied file whose source is missing. The earlier removal may have been interrupted and
// left the source under a temporary name.
func (move) decideAbsent(_ *Rules, e *Entry) {
	if e.Synced.AllowsRemoval() {
		e.Succeed(Unchanged, e.Synced)
		return
	}
	e.Synced = nil
	e.ignore()
}

// decidePresent never treats an existing destination file as a copy without comparing its content. Different files can have the
// same size and modification time, and the source is about to be deleted.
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

// finalSteps normally removes the source files before copying their done file. The recipient may take the copies as soon as it
// sees the done file, and a source is not removed unless its copy exists. If the recipient waits for events instead, done files
// are copied first so that the events include them.
func (move) finalSteps(s *Spec) []Step {
	switch {
	case s.DoneFile == "":
		return []Step{StepRemove}
	case s.AwaitsEvents():
		return []Step{StepCopyDone, StepRemove, StepRemoveDone}
	}
	return []Step{StepRemove, StepCopyDone, StepRemoveDone}
}

// planRestore schedules the recovery of a source file that an interrupted removal left under a temporary name. original is its
// previous path.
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
		// It is not yet known whether this file was copied. Restoring it now could give it a different name and deliver it twice.
		if earlier.Synced == nil {
			e.Action = NoAction
		}
	}
	p.add(e)
}

// rememberUnremoved remembers an entry whose source may have been left under a temporary name. The temporary name has the entry's
// path as a prefix, so entries are discarded once the sorted listing has moved past that prefix.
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

// renamesLink reports whether e's source is a symlink that is renamed along with its folder.
func (r *Rules) renamesLink(e *Entry) bool {
	return r.Renames && r.RemoveSourceDirs && r.Links == "" && e.Source.Kind == content.Link && e.Destination == nil
}
