package plan

import (
	"slices"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// Binding has the entries of the preview that a run is bound to. The zero value allows no loss. A Binding is
// replaced and never modified.
type Binding struct {
	Table Table `record:"table"`
	// Of is the sync whose preview has the pages, and Created is its time of creation. Both are zero once the
	// run has its own copy, which outlasts the preview.
	Of      string    `record:"sync"`
	Created time.Time `record:"sync_created"`
}

// SharesPages reports whether two bindings have the same pages of the same preview. The first may be nil.
func (b *Binding) SharesPages(o *Binding) bool {
	return b != nil && b.Of == o.Of && b.Created.Equal(o.Created) && slices.Equal(b.Table, o.Table)
}

// ShowsLoss reports whether an entry of a preview replaces or deletes a destination, or removes a source.
func (e *Entry) ShowsLoss() bool {
	return e.Removed || e.Action == Delete || (e.Action == Copy && e.Destination != nil)
}

// Shown has entries of a preview by path. It is nil for a run that is not bound.
type Shown map[string]Entry

// Check returns an error if the pending action of an entry causes a loss that the preview has not shown. The
// options are those of the run.
func (s Shown) Check(e *Entry, o *Options) *errcode.Error {
	if s == nil {
		return nil
	}
	shown := s[e.Path]
	switch e.Action {
	case Delete:
		if shown.Action != Delete || !isShown(shown.Destination, e.Destination) {
			return NotPreviewed("deleted")
		}
	case Copy:
		sameEnds := isShown(shown.Source, e.Source) && isShown(shown.Destination, e.Destination)
		if e.Destination != nil && (shown.Action != Copy || !sameEnds) {
			return NotPreviewed("replaced")
		}
	}
	return o.policy().checkSourceShown(e, &shown)
}

// removes reports whether an entry of a preview removes a version of its source.
func (e *Entry) removes(v *content.Version) bool {
	if e.Source == nil && e.Synced != nil {
		return e.Removed && isShown(&e.Synced.Source, v)
	}
	return e.Removed && isShown(e.Source, v)
}

// isShown reports whether both versions exist, and nothing tells them apart.
func isShown(shown, now *content.Version) bool {
	switch {
	case shown == nil || now == nil:
		return false
	case shown.Coarse() && now.Coarse():
		return shown.SameListing(now)
	}
	return shown.Compare(now) != content.Unequal
}

// NotPreviewed returns the error for a file that is kept, because a preview has not shown its loss.
func NotPreviewed(loss string) *errcode.Error {
	return errcode.Errorf(errcode.NotPreviewed, "the file was not %s, because it is new or has changed since the dry run; review another dry run", loss)
}
