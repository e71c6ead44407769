package syncs

import (
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// This file restricts a run to the changes shown by an earlier dry run (a preview). A run that is bound to a preview
// overwrites or deletes a file only if the preview showed that change and the file is unmodified since. Any other file
// that it would overwrite or delete is reported as failed and left untouched.

// PreviewID identifies a preview.
type PreviewID struct {
	Sync string
	Run  int64
}

// Bind returns a Binding that restricts a run with the given settings to the changes shown by the dry run with the
// given number.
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

// bind applies a request's dry-run restriction, which may be nil, to the run about to be queued. The restriction also
// applies to an unfinished run that the request resumes.
func (m *machine) bind(b *plan.Binding) {
	m.QueuedBinding = b
	if active := m.Active(); active != nil && b != nil && m.waits() {
		active.Binding = b
	}
}

// onPreviewCopied is called once the dry run's plan has been copied to the run's own storage. It makes the run use that
// copy, after which the run can start.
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
