package syncs

import (
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// This file binds a run to a preview. A bound run replaces, deletes and removes only the files shown in the preview,
// and only if their versions are unchanged. Any other such file fails and is left untouched.

// PreviewID identifies a preview.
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

// PreviewGone returns the error for a preview that expired or was replaced.
func PreviewGone(name string) *errcode.Error {
	return errcode.Errorf(errcode.State, "dry run of %s expired or was replaced; run it again", namespace.Plain(name))
}

// IsBound reports whether an unfinished run is bound to a preview.
func (s *State) IsBound() bool {
	active := s.Active()
	return s.QueuedBinding != nil || (active != nil && active.Binding != nil)
}

// bind applies a request's binding, which may be nil, to the run about to be queued. The binding also applies to an
// unfinished run that the request resumes.
func (m *machine) bind(b *plan.Binding) {
	m.QueuedBinding = b
	if active := m.Active(); active != nil && b != nil && m.waits() {
		active.Binding = b
	}
}

// onPreviewCopied binds the run to its own copy of the preview so that it can start.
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
