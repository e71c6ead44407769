package plan

import (
	"strings"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// This file detects stale listings, such as a cached index page that shows deleted files or old sizes, and mirrors
// that send an older file than the listing shows.

// MayListAgain reports whether it is safe to repeat the sync immediately. It returns false if a repeat could make a
// frequently changing file fail or overwrite its own backup, or would upload every file again.
func (s *Spec) MayListAgain() bool {
	backsUp := s.BackupDir != "" || s.BackupSuffix != ""
	overwritesBackups := backsUp && !strings.Contains(s.BackupSuffix, timeVariable)
	mayFail := s.DeliversOnce() || s.IfExists == request.IfExistsFail
	return !mayFail && !overwritesBackups && !s.Rewrites()
}

// noteListedSize records the size that a web server listed for a file that is about to be requested.
func (r *Rules) noteListedSize(e *Entry) {
	mayBeCached := r.SourceScheme.OverHTTP() && !r.SourceScheme.HasBuckets()
	if mayBeCached && !r.DeliversOnce() && e.Action != NoAction && e.Source.Size >= 0 {
		e.ListedSize = new(e.Source.Size)
	}
}

// ConfirmListedSize clears the listed size of a finished entry if the server sent that size.
func (e *Entry) ConfirmListedSize() {
	if e.ListedSize != nil && e.IsInSync() && e.Synced.Source.Size == *e.ListedSize {
		e.ListedSize = nil
	}
}

// isOutdated reports whether the file changed or disappeared after it was listed.
func (e *Entry) isOutdated() bool {
	otherSize := e.IsInSync() && e.ListedSize != nil
	return e.Outcome == Vanished || otherSize
}

// maxZoneOffset is how far the local time on an index page can be ahead of UTC.
const maxZoneOffset = 14 * time.Hour

// CheckCurrent returns an error if a web server sent an older version of a file than it listed, as a redirector does
// when it picks an outdated mirror. was is the state of the existing copy, or nil. A newer file behind a cached index
// page passes, and so does a server that went back to an older file and lists it. See TestOutdatedMirror.
func CheckCurrent(listed, sent *content.Version, was *Synced) error {
	if sent.ModTime.IsZero() || sent.Size < 0 || sent.Size == listed.Size {
		return nil
	}
	olderThanCopy := was != nil && was.Source.NewerThan(sent)
	olderInAnyZone := listed.ModTime.Sub(sent.ModTime) > maxZoneOffset
	// On a server east of Greenwich, a log that grew after it was listed also looks older than its listing.
	newerThanCopy := was == nil || sent.NewerThan(&was.Source)
	mayHaveGrown := sent.Size > listed.Size && newerThanCopy
	olderThanListing := listed.NewerThan(sent) && !mayHaveGrown
	outdated := olderThanCopy || olderInAnyZone || olderThanListing
	if listed.Size < 0 { // the page shows a rounded size, so only the times are evidence
		outdated = olderThanCopy && olderInAnyZone
	}
	if !outdated {
		return nil
	}
	return errcode.Errorf(errcode.SourceChanged, "server sent an outdated file (%d bytes, modified %s) that does not match its listing; "+
		"try again later, or use another mirror", sent.Size, sent.ModTime.UTC().Format(time.RFC3339))
}
