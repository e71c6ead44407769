package syncs

import (
	"slices"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// This file binds a run to a preview. Such a run replaces, deletes and removes only the files that the
// preview has shown, in the versions that it has seen. Any other such file fails, and is left as it is.

// PreviewID names a preview.
type PreviewID struct {
	Sync string
	Run  int64
}

// Binding has the entries of the preview that a run is bound to. The zero value allows no loss. A Binding is
// replaced and never modified.
type Binding struct {
	Table Table `record:"table"`
	// Of is the sync whose preview has the pages, and Created is its time of creation. Both are zero once the
	// run has its own copy, which outlasts the preview.
	Of      string    `record:"sync"`
	Created time.Time `record:"sync_created"`
}

// Bind returns the binding to the preview with the given number, for a run with the given settings.
func (s *State) Bind(number int64, spec *Spec) (*Binding, *errcode.Error) {
	p := s.Preview
	switch {
	case p == nil || p.Run.Number != number:
		return nil, PreviewGone(s.Spec.Name)
	case p.Run.Status != StatusSucceeded && p.Run.Status != StatusIncomplete:
		return nil, errcode.Errorf(errcode.State, "the dry run has not seen all files; wait for its end, or repeat it")
	case !p.Spec.SameEnds(spec):
		return nil, errcode.Errorf(errcode.State, "the dry run has compared other folders; repeat it")
	}
	return &Binding{Table: p.Run.Table, Of: s.Spec.Name, Created: s.Created}, nil
}

// PreviewGone returns the error for a preview of a sync that does not exist any more.
func PreviewGone(name string) *errcode.Error {
	return errcode.Errorf(errcode.State, "the dry run of %s has expired or was replaced; repeat it", namespace.Plain(name))
}

// IsBound reports whether an unfinished run is bound to a preview.
func (s *State) IsBound() bool {
	active := s.Active()
	return s.QueuedBinding != nil || (active != nil && active.Binding != nil)
}

// bind applies the binding of a request, nil for none, to the run that is about to be queued. A binding also
// covers the unfinished run that the request resumes.
func (m *machine) bind(b *Binding) {
	m.QueuedBinding = b
	if active := m.Active(); active != nil && b != nil && m.waits() {
		active.Binding = b
	}
}

// onPreviewCopied lets the run begin with its own copy of the preview.
func (m *machine) onPreviewCopied(table Table) {
	run := m.Last()
	own := &Binding{Table: table}
	if m.QueuedBinding.sharesPages(run.Binding) {
		m.QueuedBinding = own
	}
	run.Binding = own
	m.persist()
	m.endActivity()
}

func (b *Binding) sharesPages(o *Binding) bool {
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
