package syncs

import (
	"godwit/syncs/plan"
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

// Bind returns the binding to the preview with the given number, for a run with the given settings.
func (s *State) Bind(number int64, spec *plan.Spec) (*plan.Binding, *errcode.Error) {
	p := s.Preview
	switch {
	case p == nil || p.Run.Number != number:
		return nil, PreviewGone(s.Spec.Name)
	case p.Run.Status != StatusSucceeded && p.Run.Status != StatusIncomplete:
		return nil, errcode.Errorf(errcode.State, "dry run is incomplete; wait for it to finish, or run it again")
	case !p.Spec.SameEnds(spec):
		return nil, errcode.Errorf(errcode.State, "dry run used a different source or destination; run it again")
	}
	return &plan.Binding{Table: p.Run.Table, Of: s.Spec.Name, Created: s.Created}, nil
}

// PreviewGone returns the error for a preview of a sync that does not exist any more.
func PreviewGone(name string) *errcode.Error {
	return errcode.Errorf(errcode.State, "dry run of %s expired or was replaced; run it again", namespace.Plain(name))
}

// IsBound reports whether an unfinished run is bound to a preview.
func (s *State) IsBound() bool {
	active := s.Active()
	return s.QueuedBinding != nil || (active != nil && active.Binding != nil)
}

// bind applies the binding of a request, nil for none, to the run that is about to be queued. A binding also
// covers the unfinished run that the request resumes.
func (m *machine) bind(b *plan.Binding) {
	m.QueuedBinding = b
	if active := m.Active(); active != nil && b != nil && m.waits() {
		active.Binding = b
	}
}

// onPreviewCopied lets the run begin with its own copy of the preview.
func (m *machine) onPreviewCopied(table plan.Table) {
	run := m.Last()
	own := &plan.Binding{Table: table}
	if m.QueuedBinding.SharesPages(run.Binding) {
		m.QueuedBinding = own
	}
	run.Binding = own
	m.persist()
	m.endActivity()
}
