package syncs

import (
	"time"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// coarsestTime is the precision of modification times on FAT, the least precise local file system.
const coarsestTime = 2 * time.Second

// claim returns the entry of an earlier run with found as the sync's own file, if that run was about to
// write such a file and does not know whether it did. That happens if a node dies between writing a file
// and recording it. Nothing is known about the file's content, so it is not adopted by its time either:
// the source may have changed again within the same second. For any other file claim returns last.
func (r *Rules) claim(last *Entry, found *content.Version) *Entry {
	attempted := last.Action != NoAction || last.Outcome == Vanished || last.Outcome == Failed
	if !attempted || last.Source == nil || found == nil || !mayBeEqual(last.Source, found) || last.Blocked() {
		return last
	}
	if last.Err != nil && last.Err.Code == errcode.DestExists && !r.MayReplace() {
		return last
	}
	if last.Destination != nil && resembles(last.Destination, found) {
		return last
	}
	bothLocal := !last.Source.Changed.IsZero() && !found.Changed.IsZero()
	if bothLocal && last.Source.ModTime.Sub(found.ModTime).Abs() > coarsestTime {
		return last
	}
	unknown := content.Version{Kind: last.Source.Kind, Size: -1}
	return &Entry{Path: last.Path, Synced: &Synced{Source: unknown, Destination: *found}}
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
