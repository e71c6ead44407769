package plan

import (
	"time"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// coarsestTime is the precision of modification times on FAT, the least precise local file system.
const coarsestTime = 2 * time.Second

// recoverCopy returns the entry to continue with for a file that an earlier run tried to copy but did not
// record. If the destination file found may be the result of that attempt, the entry marks it as owned by the
// sync. File servers store no token, so there a new file of the expected size is assumed to be that result.
func (r *Rules) recoverCopy(last *Entry, found *content.Version) *Entry {
	if !r.policy().attempted(r, last) || !last.MayHaveWritten(found) {
		return last
	}
	// The earlier attempt wrote nothing, for example because its source vanished, so another program created
	// this file. The sync must not own it, or --delete would delete it. See syncio's
	// TestDeleteKeepsTheFileOfAnotherWriter.
	if !last.mayHavePublished() {
		foreign := *last
		// The file may also be a stale copy left by a failed transfer or by version 0.4.0. Differed prevents
		// adopting it by size and time.
		foreign.Differed = true
		return &foreign
	}
	// The node crashed between writing and recording the copy. The source may have changed within the same
	// second and kept its size, so adopting the copy by size and time is unsafe. Record it as owned with an
	// unknown source version, which forces a content comparison. See TestUnrecordedCopyIsNotAdoptedByTime.
	e := &Entry{Path: last.Path, Synced: &Synced{Source: unknownSource(last.Source.Kind), Destination: *found}}
	r.inheritFailure(e, last)
	return e
}

func unknownSource(kind content.Kind) content.Version {
	return content.Version{Kind: kind, Size: content.UnknownSize}
}

// mayHavePublished reports whether e was interrupted or finished after a write with an unknown result.
func (e *Entry) mayHavePublished() bool { return e.Action != NoAction || e.Unrecorded }

// isUnfinished reports whether e has a source but was neither recorded as copied nor blocked.
func (e *Entry) isUnfinished() bool {
	open := e.Action != NoAction || e.Outcome == Vanished || e.Outcome == Failed || e.Outcome == Ignored
	return open && e.Source != nil && !e.Blocked()
}

// foundOtherFile reports whether e failed because a different file exists at the destination.
func (e *Entry) foundOtherFile() bool { return e.Err != nil && e.Err.Code == errcode.DestExists }

// MayHaveWritten reports whether found, which may be nil, could be the result of copying e.
func (e *Entry) MayHaveWritten(found *content.Version) bool {
	if found == nil || !mayBeEqual(e.Source, found) || (e.Destination != nil && resembles(e.Destination, found)) {
		return false
	}
	bothLocal := !e.Source.Changed.IsZero() && !found.Changed.IsZero()
	return !bothLocal || e.Source.ModTime.Sub(found.ModTime).Abs() <= coarsestTime
}

// carry returns the index entry to keep for a path that the run does not examine. last may be nil.
func (r *Rules) carry(last *Entry) (e Entry, keep bool) {
	if last == nil {
		return e, false
	}
	e = Entry{Path: last.Path, Synced: last.Synced, Differed: last.differed(), Observation: last.Observation, FilesDelivered: last.mayHaveDeliveredFiles()}
	r.inheritFailure(&e, last)
	if (r.DeliversOnce() || r.Partial) && r.policy().attempted(r, last) {
		e.Source = last.Source
		e.Destination = last.Destination
		e.Unrecorded = last.mayHavePublished()
	}
	return e, e.Synced != nil || e.Differed || e.Observation != nil || e.Source != nil || e.FilesDelivered || e.FailedEarlier
}

// resembles reports whether two versions of a file match, allowing for different precision.
func resembles(v, o *content.Version) bool {
	otherTag := v.ETag != "" && o.ETag != "" && v.ETag != o.ETag
	timed := !v.ModTime.IsZero() && !o.ModTime.IsZero()
	otherTime := timed && v.ModTime.Sub(o.ModTime).Abs() >= max(v.Precision, o.Precision, time.Nanosecond)
	return v.Size == o.Size && !otherTag && !otherTime
}

// MayReplace reports whether the sync overwrites a destination that differs from its source.
func (r *Rules) MayReplace() bool {
	return r.IfExists != request.IfExistsSkip && r.IfExists != request.IfExistsFail
}
