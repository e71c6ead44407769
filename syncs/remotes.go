package syncs

import (
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// followRemotes compares the remotes with the settings and the index, at the start and at the end of
// each step, and reports whether the activity continues. Otherwise the activity begins again with new settings,
// or its run fails because it has already listed files on another server or as another user.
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
	// The preview has already rewritten the index for its settings. The change that it has handled must not
	// count again, or else the preview would fail as if a server had changed during its run.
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
	// The run has planned its work, perhaps with deletions that wait for approval, and the remote has then
	// been given another server or user. The plan describes the files of the old server, so the run would
	// replace or delete files on the new one that it has never listed.
	// TestDeletionsOfAnotherServerCannotBeApproved shows this.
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
