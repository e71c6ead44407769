package plan

import (
	"strings"

	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// This file collects evidence that the listing of the source is outdated: a listed file has vanished, or a web
// server sent another size than it listed. A mirror then makes a second run; see [Spec.MayListAgain].

// MayListAgain reports whether a second run is harmless. It is not if a file that keeps changing would fail in that
// run or would overwrite the backup from the first, or if the run would upload every file again.
func (s *Spec) MayListAgain() bool {
	overwritesBackups := (s.BackupDir != "" || s.BackupSuffix != "") && !strings.Contains(s.BackupSuffix, timeVariable)
	return !s.DeliversOnce() && s.IfExists != request.IfExistsFail && !overwritesBackups && !s.Rewrites()
}

// SizeCheck is the exact size that a web server listed for a file. An entry keeps it until the server sends that size.
// It is replaced and never modified.
type SizeCheck struct {
	Listed int64
	// Contradicted means that the server sent another size after a listing with this one.
	Contradicted bool
}

// planSizeCheck adds a check to a pending entry. The argument last is the entry in the index, or nil.
func (r *Rules) planSizeCheck(e, last *Entry) {
	mayBeCached := r.SourceScheme.OverHTTP() && !r.SourceScheme.HasBuckets()
	if !mayBeCached || r.DeliversOnce() || e.Action == NoAction || e.Source.Size < 0 {
		return
	}
	e.SizeCheck = &SizeCheck{Listed: e.Source.Size}
	if last != nil && last.SizeCheck != nil && last.SizeCheck.Listed == e.Source.Size {
		e.SizeCheck = last.SizeCheck
	}
}

// CheckSize compares the size of a file that is in sync with its listed size. The argument was is the record from
// before the action, or nil.
//
// One mismatch proves nothing, because the file may have changed since the listing. In that case the next listing has
// another size. Otherwise either the listing or the file is stale, and the entry gets a warning in Err.
func (r *Rules) CheckSize(e *Entry, was *Synced) {
	check := e.SizeCheck
	if check == nil || !e.IsInSync() {
		return
	}
	sent := &e.Synced.Source
	if sent.Size == check.Listed {
		e.SizeCheck = nil
		return
	}
	e.SizeCheck = &SizeCheck{Listed: check.Listed, Contradicted: true}
	repeated := check.Contradicted && was != nil && was.Source.Size == sent.Size
	// A redirector may choose its lagging mirror only in the second run.
	reverted := was != nil && !sent.ModTime.IsZero() && was.Source.NewerThan(sent)
	// Without a second listing, only growth counts as an explanation.
	unexplained := !r.MayListAgain && sent.Size < check.Listed
	if repeated || reverted || unexplained {
		e.Err = errcode.Errorf(errcode.SizeMismatch, "the server lists %d bytes and sends %d", check.Listed, sent.Size)
	}
}

// countOutdated counts the evidence in an entry that the run has finished.
func (c *Counts) countOutdated(e *Entry) {
	contradicted := e.IsInSync() && e.SizeCheck != nil
	switch {
	case contradicted && e.Err != nil:
		c.SizeMismatches++
	case contradicted, e.Outcome == Vanished:
		c.Outdated++
	}
}
