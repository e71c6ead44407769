package syncs

import (
	"time"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// coarsestTime is the precision of modification times on FAT, the least precise local file system.
const coarsestTime = 2 * time.Second

// recoverCopy returns the entry of an earlier run with found as the sync's own file, if that run was about to
// write such a file and does not know whether it did. That happens if a node dies between writing a file
// and recording it. Nothing is known about the file's content, so it is not adopted by its time either:
// the source may have changed again within the same second. Any other file does not become the sync's own.
func (r *Rules) recoverCopy(last *Entry, found *content.Version) *Entry {
	if !r.policy().attempted(r, last) || !last.MayHaveWritten(found) {
		return last
	}
	if !last.mayHavePublished() {
		foreign := *last
		foreign.Differed = true // it may still be a stale copy, by a failed transfer or by 0.4.0
		return &foreign
	}
	unknown := content.Version{Kind: last.Source.Kind, Size: -1}
	e := &Entry{Path: last.Path, Synced: &Synced{Source: unknown, Destination: *found}}
	r.inheritFailure(e, last)
	return e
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
	e = Entry{Path: last.Path, Synced: last.Synced, Differed: last.differed(), Sighting: last.Sighting, FilesDelivered: last.mayHaveDeliveredFiles()}
	r.inheritFailure(&e, last)
	if (r.DeliversOnce() || r.Partial) && r.policy().attempted(r, last) {
		e.Source = last.Source
		e.Destination = last.Destination
		e.Unrecorded = last.mayHavePublished()
	}
	return e, e.Synced != nil || e.Differed || e.Sighting != nil || e.Source != nil || e.FilesDelivered || e.FailedEarlier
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
