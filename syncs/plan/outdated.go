package plan

import (
	"strings"

	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// This file detects a stale source listing: a listed file no longer exists, or a web server sent a different size than it listed.
// The sync is then repeated once if that is safe.

// MayListAgain reports whether the sync can safely be repeated right away. It cannot if changed files would fail, backups would
// be overwritten, or every file would be uploaded again.
func (s *Spec) MayListAgain() bool {
	overwritesBackups := (s.BackupDir != "" || s.BackupSuffix != "") && !strings.Contains(s.BackupSuffix, timeVariable)
	return !s.DeliversOnce() && s.IfExists != request.IfExistsFail && !overwritesBackups && !s.Rewrites()
}

// SizeCheck holds the file size shown in a web server's listing until a download confirms it. It is immutable.
type SizeCheck struct {
	Listed int64
	// Contradicted is set if the server listed this size but sent a different one.
	Contradicted bool
}

// planSizeCheck arranges for a file's size to be checked against the listing after download. last is the previous entry, or nil.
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

// CheckSize compares the size of a downloaded file with its listed size. was is the file's previous state, or nil.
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
	// A server that redirects to mirrors may pick an outdated one only on the second attempt.
	reverted := was != nil && !sent.ModTime.IsZero() && was.Source.NewerThan(sent)
	// If the source will not be listed again, accept a mismatch only if the file grew.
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
