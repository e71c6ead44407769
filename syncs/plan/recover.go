package plan

import (
	"slices"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// coarsestTime is the precision of modification times on FAT, the least precise local file system.
const coarsestTime = 2 * time.Second

// recoverCopy marks the destination file as written by the sync if it could be the result of an interrupted copy. File servers do
// not record who wrote a file, so any new file of the expected size qualifies.
func (r *Rules) recoverCopy(last *Entry, found *content.Version) *Entry {
	if !r.policy().attempted(r, last) || !last.MayHaveWritten(found) {
		return last
	}
	// The earlier attempt wrote nothing, so another program must have created this file. It must not be recorded as written by the
	// sync, or --delete would delete it. See syncio's TestDeleteKeepsTheFileOfAnotherWriter.
	if !last.writeMayHaveSucceeded() {
		foreign := *last
		// The file could also be an outdated copy left by a failed transfer, so force a content comparison.
		foreign.Differed = true
		return &foreign
	}
	// The process crashed after writing the copy but before recording it. The source may have been modified since then
	// in a way that kept its size and time, so record its version as unknown to force a content comparison. See
	// TestUnrecordedCopyIsNotAdoptedByTime.
	e := &Entry{Path: last.Path, Synced: &Synced{Source: unknownSource(last.Source.Kind), Destination: *found}}
	r.inheritFailure(e, last)
	return e
}

func unknownSource(kind content.Kind) content.Version {
	return content.Version{Kind: kind, Size: content.UnknownSize}
}

// writeMayHaveSucceeded reports whether copying e was interrupted or ended with an unknown result.
func (e *Entry) writeMayHaveSucceeded() bool { return e.Action != NoAction || e.Unrecorded }

// isUnfinished reports whether e still needs to be copied and is not blocked by a name conflict.
func (e *Entry) isUnfinished() bool {
	open := e.Action != NoAction || slices.Contains([]Outcome{Vanished, Failed, Ignored}, e.Outcome)
	return open && e.Source != nil && !e.Blocked()
}

func (e *Entry) foundOtherFile() bool { return e.Err != nil && e.Err.Code == errcode.DestExists }

// MayHaveWritten reports whether the file found at the destination could be the result of copying e. found may be nil.
func (e *Entry) MayHaveWritten(found *content.Version) bool {
	if found == nil || !mayBeEqual(e.Source, found) {
		return false
	}
	if e.Destination != nil && resembles(e.Destination, found) {
		return false
	}
	bothLocal := !e.Source.Changed.IsZero() && !found.Changed.IsZero()
	return !bothLocal || e.Source.ModTime.Sub(found.ModTime).Abs() <= coarsestTime
}

// carryOver returns the state to keep for a path that this run skips. The previous entry, last, may be nil.
func (r *Rules) carryOver(last *Entry) (e Entry, keep bool) {
	if last == nil {
		return e, false
	}
	e = Entry{Path: last.Path, Synced: last.Synced, Differed: last.destinationDiffered(), Observation: last.Observation, FilesDelivered: last.mayHaveDeliveredFiles()}
	e.Unclaimed = r.isUnclaimed(last)
	r.inheritFailure(&e, last)
	tracksAttempts := r.DeliversOnce() || r.Partial
	if tracksAttempts && r.policy().attempted(r, last) {
		e.Source = last.Source
		e.Destination = last.Destination
		e.Unrecorded = last.writeMayHaveSucceeded()
	}
	return e, e.hasHistory() || e.Observation != nil || e.Source != nil || e.FilesDelivered
}

// resembles reports whether two versions match, comparing times at the lower of their precisions.
func resembles(v, o *content.Version) bool {
	tagged := v.ETag != "" && o.ETag != ""
	otherTag := tagged && v.ETag != o.ETag
	timed := !v.ModTime.IsZero() && !o.ModTime.IsZero()
	otherTime := timed && v.ModTime.Sub(o.ModTime).Abs() >= max(v.Precision, o.Precision, time.Nanosecond)
	return v.Size == o.Size && !otherTag && !otherTime
}

// MayReplace reports whether the sync overwrites a destination that differs from its source.
func (r *Rules) MayReplace() bool {
	return r.IfExists != request.IfExistsSkip && r.IfExists != request.IfExistsFail
}
