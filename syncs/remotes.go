package syncs

import (
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// followRemotes compares the current remotes with the settings and the index, at the start and end of each step. It
// reports whether the activity continues. If not, the activity restarts with new settings, or the run fails because it
// already listed files on a different server or as a different user.
func (m *machine) followRemotes(r plan.Remotes) bool {
	spec := &m.Spec
	sealed := &m.Sealed.Sync
	pending := &m.SourceChange
	previews := m.activity.kind == previewActivity
	if previews {
		spec = &m.Preview.Spec
		sealed = &m.Sealed.Preview
		pending = &m.Preview.SourceChange
	}
	next, err := spec.Follow(r)
	if err != nil {
		m.fail(err)
		return false
	}
	users := r.Users(&m.activity.spec.Template)
	change := m.changeTo(next, users)
	moved := change.SourceMoved || change.DestinationMoved
	stale := m.run().Planned || len(m.run().Table) > 0
	// The preview already rewrote the index for its settings. Do not count that change again, or the preview would fail
	// as if a server had changed during its run.
	if previews && *pending != nil {
		moved = !next.SameEnds(spec)
		stale = true
	}
	if moved || !sameAccounts(&next.Template, &spec.Template) {
		text, err := m.Seal(next)
		if err != nil {
			m.fail(err)
			return false
		}
		*spec = *next
		*sealed = text
	}
	if !previews {
		m.Users = users
	}
	if !moved {
		return true
	}
	*pending = change
	// The remote's server or user changed after the run was planned, possibly with deletions awaiting approval. The
	// plan describes the old server's files, so the run would replace or delete files on the new server that it never
	// listed. See TestDeletionsOfAnotherServerCannotBeApproved.
	if stale {
		m.fail(errcode.Errorf(errcode.RemoteOutside, "remote's server or user changed during the run; run the sync again"))
		return false
	}
	m.persist()
	m.endActivity()
	return false
}

func sameAccounts(a, b *request.Spec) bool {
	return a.Source.Account == b.Source.Account && a.Destination.Account == b.Destination.Account
}
