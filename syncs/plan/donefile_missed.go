package plan

import (
	"fmt"
	"hash/fnv"

	"godwit/transfer/errcode"
)

// A done file, such as _SUCCESS, signals that a set of files is complete. This file tracks which of those files failed to copy,
// so that the done file is not copied without them, even if they are later removed from the source.

// id returns a nonzero hash of the file's path, size, modification time and ETag.
func (f *File) id() uint64 {
	v := &f.Version
	digest := fnv.New64a()
	_, _ = fmt.Fprintf(digest, "%q %d %d %d %q", f.Path, v.Size, v.ModTime.Unix(), v.ModTime.Nanosecond(), v.ETag) // writing to a hash never fails
	return digest.Sum64() | 1
}

// setDoneFileID associates e with a done file, or with none if id is 0. A rewritten done file starts a new set of files, so
// earlier failures are forgotten.
func (e *Entry) setDoneFileID(id uint64) {
	e.FailedEarlier = e.FailedEarlier && e.DoneFileID == id
	e.DoneFileID = id
}

// clearFailure clears the earlier failure of a file that has now been copied. If the file is being handed off to a recipient, it
// stays associated with its done file, since the copy may still turn out to be lost.
func (e *Entry) clearFailure(synced *Synced) {
	e.FailedEarlier = false
	if !synced.isArrival() {
		e.DoneFileID = 0
	}
}

// blocksDoneFile reports whether e failed to copy, in which case the done file that marks its set as complete must not be copied.
// Files that merely disappeared do not count, because they may have been the writer's temporary files.
func (e *Entry) blocksDoneFile() bool {
	copied := e.Synced != nil && e.Source == nil // only the removal could have failed
	return e.FailedEarlier || (e.DoneFileID != 0 && e.Outcome == Failed && !copied)
}

// inheritFailure carries an earlier copy failure over from last to e, unless the file is now excluded.
func (r *Rules) inheritFailure(e, last *Entry) {
	if last.blocksDoneFile() && r.DoneFile != "" && !r.Excludes(e.Path, e.Source) {
		e.DoneFileID = last.DoneFileID
		e.FailedEarlier = true
	}
}

func errIncompleteDelivery(path string) *errcode.Error {
	return errcode.Errorf(errcode.SourceMissing, "marker file covers %.200q, which failed and is now missing from the source; "+
		"restore that file, or rewrite the marker to continue without it", path)
}
