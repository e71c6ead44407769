package plan

import (
	"fmt"
	"hash/fnv"

	"godwit/transfer/errcode"
)

// This file tracks failed copies, so that a marker such as _SUCCESS is never copied while one of its files is missing.

// id returns an identifier for this version of a marker file. It never returns 0, which is reserved to mean no marker.
func (f *File) id() uint64 {
	v := &f.Version
	digest := fnv.New64a()
	_, _ = fmt.Fprintf(digest, "%q %d %d %d %q", f.Path, v.Size, v.ModTime.Unix(), v.ModTime.Nanosecond(), v.ETag) // writing to a hash never fails
	return digest.Sum64() | 1
}

// setDoneFileID records which version of a marker file, such as _SUCCESS, covers e. If the marker file has changed, an
// earlier failure to copy e no longer blocks it.
func (e *Entry) setDoneFileID(id uint64) {
	e.FailedEarlier = e.FailedEarlier && e.DoneFileID == id
	e.DoneFileID = id
}

// clearFailure forgets an earlier failure after the file has been copied.
func (e *Entry) clearFailure(synced *Synced) {
	e.FailedEarlier = false
	// With --remove-source or --outbox, keep the ID: the copy may still fail verification later, which must prevent its
	// marker file from being copied.
	if !synced.isArrival() {
		e.DoneFileID = 0
	}
}

// blocksDoneFile reports whether e failed to copy, so that its marker file must not be copied either. A file that
// disappeared from the source does not count as a failure, since it may have been a temporary file.
func (e *Entry) blocksDoneFile() bool {
	copied := e.Synced != nil && e.Source == nil // only the removal could have failed
	return e.FailedEarlier || (e.DoneFileID != 0 && e.Outcome == Failed && !copied)
}

func (r *Rules) inheritFailure(e, last *Entry) {
	if last.blocksDoneFile() && r.DoneFile != "" && !r.Excludes(e.Path, e.Source) {
		e.DoneFileID = last.DoneFileID
		e.FailedEarlier = true
	}
}

func errIncompleteDelivery(path string) *errcode.Error {
	return errcode.Errorf(errcode.SourceMissing, "marker file covers %.200q, which failed to copy and is now missing from the source; "+
		"restore that file, or rewrite the marker to continue without it", path)
}
