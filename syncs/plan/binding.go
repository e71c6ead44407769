package plan

import (
	"slices"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// Binding restricts a sync to the overwrites and deletions that the user reviewed in a dry run. The zero value allows none. A
// Binding is immutable.
type Binding struct {
	Table Table `record:"table"`
	// Of and Created are the name and creation time of the sync that performed the dry run. They are cleared once its
	// plan has been copied.
	Of      string    `record:"sync"`
	Created time.Time `record:"sync_created"`
}

// SharesPages reports whether b and o refer to the same stored dry-run plan. b may be nil.
func (b *Binding) SharesPages(o *Binding) bool {
	return b != nil && b.Of == o.Of && b.Created.Equal(o.Created) && slices.Equal(b.Table, o.Table)
}

// ShowsLoss reports whether the planned action would overwrite or delete a file.
func (e *Entry) ShowsLoss() bool {
	deletes := e.Removed || e.Action == Delete
	overwrites := e.Action == Copy && e.Destination != nil
	return deletes || overwrites
}

// Previewed maps paths to the actions that the user reviewed in a dry run. A nil map allows all actions.
type Previewed map[string]Entry

// Check returns an error if e's pending action would destroy data in a way that the dry run did not report.
func (s Previewed) Check(e *Entry, o *Options) *errcode.Error {
	if s == nil {
		return nil
	}
	shown := s[e.Path]
	switch e.Action {
	case Delete:
		if shown.Action != Delete || !mayBeSameVersion(shown.Destination, e.Destination) {
			return NotPreviewed("deleted")
		}
	case Copy:
		sameEnds := mayBeSameVersion(shown.Source, e.Source) && mayBeSameVersion(shown.Destination, e.Destination)
		previewed := shown.Action == Copy && sameEnds
		if e.Destination != nil && !previewed {
			return NotPreviewed("replaced")
		}
	}
	return o.policy().checkSourcePreviewed(e, &shown)
}

// removes reports whether the dry run planned to remove version v of the source file.
func (e *Entry) removes(v *content.Version) bool {
	if e.Source == nil && e.Synced != nil {
		return e.Removed && mayBeSameVersion(&e.Synced.Source, v)
	}
	return e.Removed && mayBeSameVersion(e.Source, v)
}

// mayBeSameVersion reports whether both versions exist and are not known to differ.
func mayBeSameVersion(shown, now *content.Version) bool {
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
	return errcode.Errorf(errcode.NotPreviewed, "file not %s: it was added or changed after the dry run; repeat the dry run and review it", loss)
}
