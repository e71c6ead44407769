package plan

import (
	"strings"

	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// This file detects stale listings, such as a cached index page that shows deleted files or old sizes.

// MayListAgain reports whether it is safe to repeat the sync immediately. It returns false if a repeat could make a
// frequently changing file fail or overwrite its own backup, or would upload every file again.
func (s *Spec) MayListAgain() bool {
	overwritesBackups := (s.BackupDir != "" || s.BackupSuffix != "") && !strings.Contains(s.BackupSuffix, timeVariable)
	return !s.DeliversOnce() && s.IfExists != request.IfExistsFail && !overwritesBackups && !s.Rewrites()
}

// SizeCheck holds the file size shown in a web server's listing until a download confirms it. It is immutable.
type SizeCheck struct {
	Listed int64
	// Contradicted is set if the download had a different size than the listing.
	Contradicted bool
}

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

// CheckSize records a warning in e if the listing or the downloaded file appears to be stale. The was parameter is the
// previously synced state, or nil.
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
	// One mismatch may just mean that the file changed after it was listed. The same mismatch twice means that a cache is stale.
	repeated := check.Contradicted && was != nil && was.Source.Size == sent.Size
	// If the file is older than the previous copy, the server probably redirected to an outdated mirror.
	reverted := was != nil && !sent.ModTime.IsZero() && was.Source.NewerThan(sent)
	// If the sync cannot be repeated with a fresh listing, judge by the size alone. A file that is larger than listed
	// was probably appended to, but a smaller one is probably wrong.
	unexplained := !r.MayListAgain && sent.Size < check.Listed
	if repeated || reverted || unexplained {
		e.Err = errcode.Errorf(errcode.SizeMismatch, "size mismatch: server listed %d bytes but sent %d", check.Listed, sent.Size)
	}
}

func (c *Counts) countOutdated(e *Entry) {
	contradicted := e.IsInSync() && e.SizeCheck != nil
	switch {
	case contradicted && e.Err != nil:
		c.SizeMismatches++
	case contradicted, e.Outcome == Vanished:
		c.Outdated++
	}
}
