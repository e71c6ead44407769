package syncs

import (
	"strings"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// This file has the rules of a move, which is a sync that removes its source files.

// handsOver reports whether a move may have a recipient, who takes the copies away.
func (s *Spec) handsOver() bool {
	return s.RemoveSource && (s.Outbox || s.Task != nil || s.Every != 0 || s.Cron != "")
}

// PredictRemovals marks the entries of a dry run whose sources a run would remove.
func (r *Rules) PredictRemovals(entries []Entry) {
	for i := range entries {
		e := &entries[i]
		e.Removed = r.RemoveSource && (e.Action == Copy || e.Action == RecoverCopy || e.removable())
		e.Renamed = r.Renames && e.Action == Copy
	}
}

// decideMoved decides for a path that the source of a move does not have. A removal that is not recorded
// is repeated, because it may have stopped halfway.
func (r *Rules) decideMoved(e *Entry) {
	if e.Synced.AllowsRemoval() {
		e.Succeed(Unchanged, e.Synced)
		return
	}
	e.Synced = nil
	e.ignore()
}

// decideMove decides for a path that the source of a move has. Sizes can only show a difference.
func (r *Rules) decideMove(e *Entry) {
	s := e.Source
	d := e.Destination
	delivered := r.Delivered(e)
	switch {
	case delivered && e.hasSyncedSource():
		e.Succeed(Unchanged, e.Synced)
	case delivered && s.Kind == content.Regular && (s.Size == e.Synced.Destination.Size || e.MayHaveGrown()):
		e.Action = Verify
		e.Outcome = Changed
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

// errDiffers returns the error for a destination that has other content and must not be replaced.
func (r *Rules) errDiffers() *errcode.Error {
	if !r.RemoveSource {
		return errcode.Errorf(errcode.DestExists, "the destination exists and differs from the source")
	}
	return errcode.Errorf(errcode.DestExists, "the destination has another file with this name, so the source was kept; "+
		"move that file away, keep both with --backup-suffix '.{time}', or replace it with --if-exists overwrite")
}

// KeepsAllBackups reports whether no backup may replace another, because it may be the only copy.
func (r *Rules) KeepsAllBackups() bool {
	return r.RemoveSource && strings.Contains(r.BackupSuffix, timeVariable)
}

// resumeMove plans the action RecoverCopy if an earlier run may have written a copy without recording it, and
// reports whether it did. The destination is not looked up for a path that the source has lost.
func (p *planner) resumeMove(last *Entry, from, to side) bool {
	if last.Synced.AllowsRemoval() {
		p.noteUnremoved(last)
	}
	if !from.known || !to.known || !p.rules.attempted(last) || last.Source.Kind != content.Regular {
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

// stepAside plans a file that an interrupted removal has renamed.
func (p *planner) stepAside(path, original string) {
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
