package fileroot

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"slices"
	"strings"

	"godwit/actors"
	"godwit/actors/record"
	"godwit/node/statestore"
	clusterpb "godwit/protos/godwit/cluster/v1"
)

// The first node of a new cluster may be the one that lacks the share. An identity is therefore final only
// when two nodes have seen it. Until then, any folder that two nodes see replaces it.

// Load reads the identities from the state store. A root keeps an identity that the store has lost.
func (w *Watcher) Load(ctx context.Context) error {
	if len(w.roots) == 0 {
		return nil
	}
	stored, err := record.ReadRoots(ctx, w.Records)
	for _, r := range w.roots {
		if identity, found := stored[r.path]; found {
			r.update(func(s *state) { s.RootIdentity = identity })
		}
	}
	return err
}

// settle tries to give a root a final identity. A node that is alone with a known root makes no request.
func (w *Watcher) settle(ctx context.Context, r *root) error {
	known := r.state.Load().RootIdentity
	if known.Shared {
		return nil
	}
	accepted := false
	err := w.inFolder(r, func(f folder) error {
		accepted = f.wasAccepted(known.ID)
		return f.verify(known.ID)
	})
	switch {
	case accepted && hasMarker(known.ID):
		return w.renew(ctx, r, known)
	case err == nil:
		return w.confirm(ctx, r, known)
	case !errors.Is(err, fs.ErrNotExist):
		return nil // the fault of the root names the error
	case known.ID == "" || known.ID == emptyID:
		return w.propose(ctx, r, record.RootIdentity{})
	case len(w.Ask(ctx, &clusterpb.Hello{})) == 0:
		return nil
	}
	return w.propose(ctx, r, known)
}

// confirm makes the identity of this node's folder final if another node sees that folder too.
func (w *Watcher) confirm(ctx context.Context, r *root, known record.RootIdentity) error {
	seen, denied := w.findWitness(ctx, r, known.ID)
	switch {
	case seen && known.ID != emptyID:
		return w.store(ctx, r, known, record.RootIdentity{ID: known.ID, Shared: true})
	case denied:
		return w.Load(ctx) // the others may have stored their folder
	}
	return nil
}

// renew gives a new identity to a folder that an operator has accepted. The old marker may lie hidden in the
// mount point, where the node would find it after the next loss of the mount.
func (w *Watcher) renew(ctx context.Context, r *root, old record.RootIdentity) error {
	id, err := w.mark(r)
	if err != nil || !hasMarker(id) {
		return err
	}
	if err := w.store(ctx, r, old, record.RootIdentity{ID: id}); err != nil {
		return err
	}
	return errors.Join(w.unmarkUnused(r, old.ID), w.unmarkUnused(r, id))
}

// propose stores an identity for this node's folder in place of old, if another node sees the folder or none has to.
func (w *Watcher) propose(ctx context.Context, r *root, old record.RootIdentity) error {
	id, err := w.mark(r)
	if err != nil {
		return err
	}
	seen, denied := w.findWitness(ctx, r, id)
	first := old.ID == "" && (seen || w.mayDecideAlone(ctx, r, denied))
	switch {
	case id == emptyID && first:
		r.update(func(s *state) { s.ID = emptyID })
		err = w.Load(ctx)
	case id != emptyID && (first || seen):
		if err := w.store(ctx, r, old, record.RootIdentity{ID: id, Shared: seen}); err != nil {
			return err // the marker stays, because the write may have succeeded
		}
	default:
		err = w.Load(ctx)
	}
	return errors.Join(err, w.unmarkUnused(r, id))
}

// mayDecideAlone reports whether this node's folder may get the first identity although no other node sees it.
// With disputed, some node has responded that it has another folder.
func (w *Watcher) mayDecideAlone(ctx context.Context, r *root, disputed bool) bool {
	bare := w.inFolder(r, func(f folder) error { return f.verify(bareID) }) == nil
	if disputed {
		// In a cluster of two, the node with the share would otherwise wait for the repair of the other.
		someAreBare, someHaveFiles := w.findWitness(ctx, r, bareID)
		return !bare && someAreBare && !someHaveFiles
	}
	if !bare || w.standalone || r.state.Load().ID == emptyID {
		return true
	}
	// The first node after an upgrade with all nodes stopped may lack its mount. An inbox that is due would then
	// move files to its local disk before the others start.
	nodes, err := w.Records.List(ctx, actors.LeasePrefix, "", 2)
	return err == nil && len(nodes) < 2
}

func (w *Watcher) mark(r *root) (id string, err error) {
	err = w.inFolder(r, func(f folder) error {
		id, err = f.mark()
		return err
	})
	return id, err
}

// unmarkUnused removes the marker of an id, unless the root has that id.
func (w *Watcher) unmarkUnused(r *root, id string) error {
	if r.state.Load().ID == id || !hasMarker(id) {
		return nil
	}
	return w.inFolder(r, func(f folder) error { return f.unmark(id) })
}

// findWitness reports whether some other node finds an identity in its root, and whether some does not.
func (w *Watcher) findWitness(ctx context.Context, r *root, id string) (seen, denied bool) {
	for _, res := range w.Ask(ctx, &clusterpb.Hello{Roots: []string{r.path}, Marker: MarkerPrefix + id}) {
		found := slices.Contains(res.GetShared(), r.path)
		seen = seen || found
		denied = denied || !found
	}
	return seen, denied
}

// store replaces an identity unless another node has done so, and tells the other nodes. It waits for the state
// store, because each new attempt of propose would leave another marker.
func (w *Watcher) store(ctx context.Context, r *root, old, next record.RootIdentity) error {
	return statestore.Await(ctx, w.logger, func() error {
		stored, err := record.SwapRoot(ctx, w.Records, r.path, old, next)
		if err == nil {
			w.logger.InfoContext(ctx, "file root has an identity", slog.String("root", r.path), slog.String("id", stored.ID))
			r.update(func(s *state) { s.RootIdentity = stored })
			w.Ask(ctx, &clusterpb.Hello{RootsChanged: true})
		}
		return err
	})
}

// Sees reports whether a root has the identity whose marker another node asks for.
func (w *Watcher) Sees(path, marker string) bool {
	i := slices.IndexFunc(w.roots, func(r *root) bool { return r.path == path })
	id, isIdentity := strings.CutPrefix(marker, MarkerPrefix)
	if i < 0 || !isIdentity {
		return false
	}
	return w.roots[i].state.Load().condition != frozen && w.hasIdentity(path, id)
}

// hasIdentity reports whether a root has an id. A marker that an operator has created does not count, because the
// node that asks may have the original in another folder, and both folders would then keep the id.
func (w *Watcher) hasIdentity(path, id string) bool {
	f, err := w.folder(path, false)
	if err != nil || f.verify(id) != nil {
		return false
	}
	return !hasMarker(id) || !f.wasAccepted(id)
}
