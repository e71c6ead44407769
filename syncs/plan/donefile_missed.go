package plan

import (
	"fmt"
	"hash/fnv"

	"godwit/transfer/errcode"
)

// This file remembers a failed file for as long as the source has the done file that declared it complete. That
// done file is not copied without the file, even if the file leaves the source.

// id identifies the version of a done file, for [Entry.DoneFileID]. It is never 0.
func (f *File) id() uint64 {
	v := &f.Version
	digest := fnv.New64a()
	_, _ = fmt.Fprintf(digest, "%q %d %d %d %q", f.Path, v.Size, v.ModTime.Unix(), v.ModTime.Nanosecond(), v.ETag) // a hash never fails
	return digest.Sum64() | 1
}

// setDoneFileID records the done file that covers the file, 0 for none. A done file that was written again
// declares a new set of files, so an earlier failure does not hold it back.
func (e *Entry) setDoneFileID(id uint64) {
	e.FailedEarlier = e.FailedEarlier && e.DoneFileID == id
	e.DoneFileID = id
}

// noteCopied forgets the earlier failure of a file that has been copied. An arrival keeps DoneFileID, because
// the run may still find that the copy is lost, and that failure must hold back the done file.
func (e *Entry) noteCopied(synced *Synced) {
	e.FailedEarlier = false
	if !synced.isArrival() {
		e.DoneFileID = 0
	}
}

// holdsBackDoneFile reports whether a copy of the file has failed while its present done file covered it. The
// result is FailedEarlier for the next attempt. A file that has only vanished does not count, because a
// listing that is older than the done file may show the writer's temporary files.
func (e *Entry) holdsBackDoneFile() bool {
	copied := e.Synced != nil && e.Source == nil // only the removal can have failed
	return e.FailedEarlier || (e.DoneFileID != 0 && e.Outcome == Failed && !copied)
}

// inheritFailure keeps the failure of an earlier entry of the path, if the settings still ask for the file.
func (r *Rules) inheritFailure(e, last *Entry) {
	if last.holdsBackDoneFile() && r.DoneFile != "" && !r.Excludes(e.Path, e.Source) {
		e.DoneFileID = last.DoneFileID
		e.FailedEarlier = true
	}
}

func errIncompleteDelivery(path string) *errcode.Error {
	return errcode.Errorf(errcode.SourceMissing, "the marker covers %.200q, which has failed and then left the source; "+
		"put that file back, or write its marker again to do without the file", path)
}
