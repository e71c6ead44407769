package plan

import (
	"slices"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// Binding restricts a run to the destructive changes shown by a dry run. The zero value allows none. A
// Binding is immutable.
type Binding struct {
	Table Table `record:"table"`
	// Of and Created are the name and creation time of the dry-run sync that owns the pages. Both are zero
	// once the run has its own copy of the pages.
	Of      string    `record:"sync"`
	Created time.Time `record:"sync_created"`
}

// SharesPages reports whether b and o refer to the same pages of the same dry run. b may be nil.
func (b *Binding) SharesPages(o *Binding) bool {
	return b != nil && b.Of == o.Of && b.Created.Equal(o.Created) && slices.Equal(b.Table, o.Table)
}

// ShowsLoss reports whether a dry-run entry overwrites or deletes a destination file, or removes a source file.
func (e *Entry) ShowsLoss() bool {
	return e.Removed || e.Action == Delete || (e.Action == Copy && e.Destination != nil)
}

// Previewed maps paths to dry-run entries. It is nil if the run is not bound to a dry run.
type Previewed map[string]Entry

// Check returns an error if e's pending action would destroy data that the dry run did not report. o holds
// the run's options.
func (s Previewed) Check(e *Entry, o *Options) *errcode.Error {
	if s == nil {
		return nil
	}
	shown := s[e.Path]
	switch e.Action {
	case Delete:
		if shown.Action != Delete || !isPreviewed(shown.Destination, e.Destination) {
			return NotPreviewed("deleted")
		}
	case Copy:
		sameEnds := isPreviewed(shown.Source, e.Source) && isPreviewed(shown.Destination, e.Destination)
		if e.Destination != nil && (shown.Action != Copy || !sameEnds) {
			return NotPreviewed("replaced")
		}
	}
	return o.policy().checkSourcePreviewed(e, &shown)
}

// removes reports whether the dry-run entry e removes version v of its source.
func (e *Entry) removes(v *content.Version) bool {
	if e.Source == nil && e.Synced != nil {
		return e.Removed && isPreviewed(&e.Synced.Source, v)
	}
	return e.Removed && isPreviewed(e.Source, v)
}

// isPreviewed reports whether both versions exist and are not known to differ.
func isPreviewed(shown, now *content.Version) bool {
	switch {
	case shown == nil || now == nil:
		return false
	case shown.Coarse() && now.Coarse():
		return shown.SameListing(now)
	}
	return shown.Compare(now) != content.Unequal
}

// NotPreviewed returns the error for a file that is left untouched because the dry run did not report the change.
func NotPreviewed(loss string) *errcode.Error {
	return errcode.Errorf(errcode.NotPreviewed, "file not %s: it was added or changed after the dry run; review a new dry run", loss)
}
