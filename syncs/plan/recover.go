package plan

import (
	"time"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// coarsestTime is the precision of modification times on FAT, the least precise local file system.
const coarsestTime = 2 * time.Second

// recoverCopy returns the entry with which the plan continues for a file that an earlier run has tried to copy
// without recording a copy. If found, the file at the destination, may be the result of that attempt, the
// entry records it as the sync's own file. Any other file does not become the sync's own. A file server keeps
// no token, so there a file that has appeared with the planned size counts as that result.
func (r *Rules) recoverCopy(last *Entry, found *content.Version) *Entry {
	if !r.policy().attempted(r, last) || !last.MayHaveWritten(found) {
		return last
	}
	// The earlier attempt is known to have written nothing, for example because its source had vanished.
	// Another program has since written a file with that name and size. If that file became the sync's own,
	// --delete would delete it. TestDeleteKeepsTheFileOfAnotherWriter in package syncio shows this.
	if !last.mayHavePublished() {
		foreign := *last
		// The file may also be a stale copy that a failed transfer or release 0.4.0 has left. Differed keeps
		// the run from adopting it by its size and time.
		foreign.Differed = true
		return &foreign
	}
	// A node has died after it wrote the copy and before it recorded that. The source may have changed since,
	// within the same second and with the same size. Without a record, the run would adopt the stale copy by
	// its size and time. This record makes the copy the sync's own, and its unknown source version makes the
	// run compare the content. TestFileOfAnUnfinishedRunIsNotAdoptedByItsTime shows this.
	e := &Entry{Path: last.Path, Synced: &Synced{Source: unknownSource(last.Source.Kind), Destination: *found}}
	r.inheritFailure(e, last)
	return e
}

func unknownSource(kind content.Kind) content.Version {
	return content.Version{Kind: kind, Size: content.UnknownSize}
}

// mayHavePublished reports whether the entry was interrupted, or has ended after a write with an unknown result.
func (e *Entry) mayHavePublished() bool { return e.Action != NoAction || e.Unrecorded }

// isUnfinished reports whether the entry has a source, and its run has neither recorded a copy nor been blocked.
func (e *Entry) isUnfinished() bool {
	open := e.Action != NoAction || e.Outcome == Vanished || e.Outcome == Failed || e.Outcome == Ignored
	return open && e.Source != nil && !e.Blocked()
}

// foundOtherFile reports whether the entry has failed because the destination had another file.
func (e *Entry) foundOtherFile() bool { return e.Err != nil && e.Err.Code == errcode.DestExists }

// MayHaveWritten reports whether found, which may be nil, looks like the result of the entry's copy.
func (e *Entry) MayHaveWritten(found *content.Version) bool {
	if found == nil || !mayBeEqual(e.Source, found) || (e.Destination != nil && resembles(e.Destination, found)) {
		return false
	}
	bothLocal := !e.Source.Changed.IsZero() && !found.Changed.IsZero()
	return !bothLocal || e.Source.ModTime.Sub(found.ModTime).Abs() <= coarsestTime
}

// carry returns what the index keeps of an entry, which may be nil, for a path that the run does not examine.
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

// resembles reports whether two observations of one file show no change. One of them may be less exact.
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
