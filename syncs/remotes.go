package syncs

import (
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// followRemotes checks whether the configuration of the sync's remotes has changed. It is called at the start and end
// of each step, and reports whether the activity can continue. If not, either the activity restarts with the new
// settings, or the run fails because it has already listed files on a different server or as a different user.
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
	// The dry run has already rewritten the index to match its own settings. Do not count that as a change again, or
	// the dry run would fail as if a server had changed while it was running.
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
		m.Extras = change.Extras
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
