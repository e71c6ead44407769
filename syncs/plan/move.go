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

// decideAbsent handles a file that is missing from the source. It retries any interrupted removal, which may have left
// the file under a temporary name.
func (move) decideAbsent(_ *Rules, e *Entry) {
	if e.Synced.AllowsRemoval() {
		e.Succeed(Unchanged, e.Synced)
		return
	}
	e.Synced = nil
	e.ignore()
}

// decidePresent chooses the action for a file that exists at the source. It never relies on size and modification time
// alone, because the source is about to be deleted.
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
		// The recipient waits for a notification, which is sent while the sources are being removed and must list the
		// marker files too. So copy the marker files first.
		return []Step{StepCopyDone, StepRemove, StepRemoveDone}
	}
	// The recipient may take the copies as soon as it sees the marker file, and a source can be removed only while its
	// copy exists. So remove the sources before copying the marker files.
	return []Step{StepRemove, StepCopyDone, StepRemoveDone}
}

// planRestore handles a source file that an interrupted removal left under a temporary name, by planning to rename it
// back to its original name.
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
		// Do not restore the file until it is known whether it was copied. Restoring may give it a different name,
		// which would cause it to be copied a second time.
		if earlier.Synced == nil {
			e.Action = NoAction
		}
	}
	p.add(e)
}

// rememberUnremoved saves the entry of a file whose removal may have been interrupted, in case the file appears later
// in the listing under a temporary name. That name starts with the entry's path, so saved entries are dropped once the
// listing has moved past that prefix.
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
	sourceStays := e.Outcome == Failed || e.Outcome == Unstable
	if e.Copied && sourceStays {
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
	if !r.Renames || r.Links != "" {
		return false
	}
	return e.Source.Kind == content.Link && e.Destination == nil
}
