package plan

import (
	"strings"

	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// This file detects a stale source listing: a listed file vanished, or a web server sent a different size
// than it listed. A mirror then runs a second time; see [Spec.MayListAgain].

// MayListAgain reports whether a second run is safe. It is not if a changing file would fail or overwrite the
// first run's backup, or if every file would be uploaded again.
func (s *Spec) MayListAgain() bool {
	overwritesBackups := (s.BackupDir != "" || s.BackupSuffix != "") && !strings.Contains(s.BackupSuffix, timeVariable)
	return !s.DeliversOnce() && s.IfExists != request.IfExistsFail && !overwritesBackups && !s.Rewrites()
}

// SizeCheck is the exact size that a web server listed for a file. An entry keeps it until the server sends
// that size. It is immutable.
type SizeCheck struct {
	Listed int64
	// Contradicted is set if the server listed this size but sent a different one.
	Contradicted bool
}

// planSizeCheck adds a size check to a pending entry. last is the index entry, or nil.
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

// CheckSize compares the size of a synced file with its listed size. was is the record before the action, or
// nil.
//
// A single mismatch is inconclusive: the file may have changed after the listing, in which case the next
// listing shows the new size. Otherwise the listing or the file is stale, and e.Err is set to a warning.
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
	// A redirector may not pick its stale mirror until the second run.
	reverted := was != nil && !sent.ModTime.IsZero() && was.Source.NewerThan(sent)
	// Without a second listing, only a file that grew is accepted.
	unexplained := !r.MayListAgain && sent.Size < check.Listed
	if repeated || reverted || unexplained {
		e.Err = errcode.Errorf(errcode.SizeMismatch, "size mismatch: server listed %d bytes but sent %d", check.Listed, sent.Size)
	}
}

// countOutdated counts a finished entry if it indicates a stale listing.
func (c *Counts) countOutdated(e *Entry) {
	contradicted := e.IsInSync() && e.SizeCheck != nil
	switch {
	case contradicted && e.Err != nil:
		c.SizeMismatches++
	case contradicted, e.Outcome == Vanished:
		c.Outdated++
	}
}
