package plan

import (
	"fmt"
	"hash/fnv"

	"godwit/transfer/errcode"
)

// This file tracks failed files for as long as their marker file exists at the source. The marker is not
// copied without the failed file, even if that file is removed from the source.

// id returns a nonzero hash of the marker file's version, for [Entry.DoneFileID].
func (f *File) id() uint64 {
	v := &f.Version
	digest := fnv.New64a()
	_, _ = fmt.Fprintf(digest, "%q %d %d %d %q", f.Path, v.Size, v.ModTime.Unix(), v.ModTime.Nanosecond(), v.ETag) // writing to a hash never fails
	return digest.Sum64() | 1
}

// setDoneFileID records the marker file that covers e, or 0 for none. A rewritten marker starts a new set of
// files, so earlier failures no longer block it.
func (e *Entry) setDoneFileID(id uint64) {
	e.FailedEarlier = e.FailedEarlier && e.DoneFileID == id
	e.DoneFileID = id
}

// noteCopied clears the earlier failure of a copied file. A delivered file keeps its DoneFileID, because the
// run may still find that the copy was lost, which must block the marker file.
func (e *Entry) noteCopied(synced *Synced) {
	e.FailedEarlier = false
	if !synced.isArrival() {
		e.DoneFileID = 0
	}
}

// holdsBackDoneFile reports whether copying e failed under its current marker file. The result becomes
// FailedEarlier for the next attempt. Vanished files do not count, because a listing taken before the marker
// was written may include the writer's temporary files.
func (e *Entry) holdsBackDoneFile() bool {
	copied := e.Synced != nil && e.Source == nil // only the removal could have failed
	return e.FailedEarlier || (e.DoneFileID != 0 && e.Outcome == Failed && !copied)
}

// inheritFailure carries over the failure from last if the file is still selected.
func (r *Rules) inheritFailure(e, last *Entry) {
	if last.holdsBackDoneFile() && r.DoneFile != "" && !r.Excludes(e.Path, e.Source) {
		e.DoneFileID = last.DoneFileID
		e.FailedEarlier = true
	}
}

func errIncompleteDelivery(path string) *errcode.Error {
	return errcode.Errorf(errcode.SourceMissing, "marker file covers %.200q, which failed and is now missing from the source; "+
		"restore that file, or rewrite the marker to continue without it", path)
}
