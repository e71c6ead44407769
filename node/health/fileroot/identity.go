package fileroot

import (
	"cmp"
	"context"
	"log/slog"

	"godwit/actors/record"
	"godwit/node/statestore"
	clusterpb "godwit/protos/godwit/cluster/v1"
)

// Load reads the ID of each file root from the state store. A root whose ID is missing from the store keeps the one
// that it has in memory.
func (w *Watcher) Load(ctx context.Context) error {
	if len(w.roots) == 0 {
		return nil
	}
	stored, err := record.ReadRoots(ctx, w.Records)
	for _, r := range w.roots {
		if identity, found := stored[r.path]; found {
			r.identify(identity)
		}
	}
	return err
}

// identify sets a root's identity. If the id changes, the folder in use must be verified again.
func (r *root) identify(identity record.RootIdentity) {
	r.update(func(s *state) {
		if s.ID != identity.ID {
			s.inUse = nil
		}
		s.RootIdentity = identity
	})
}

// settle assigns a new identity to a file root if it has none or if an operator has accepted a replacement folder. It
// then verifies the folder.
func (w *Watcher) settle(ctx context.Context, r *root) error {
	accepted := w.inFolder(r, folder.takeAcceptance) == nil
	if s := r.state.Load(); accepted || (s.condition == lost && len(w.Members()) > 0) {
		_ = w.Load(ctx) // another node may have stored an identity unnoticed
	}
	known := r.state.Load().RootIdentity
	unclaimed := known.ID == "" || known.ID == emptyID
	if accepted || unclaimed {
		if err := w.claim(ctx, r, known); err != nil {
			return err
		}
	}
	w.prove(ctx, r)
	return nil
}

// claim generates a new identity for this node's folder and stores it in place of old, unless another node does so
// first. A replacement folder needs a new ID, because the old marker file still exists on the old disk or underneath
// the mount.
func (w *Watcher) claim(ctx context.Context, r *root, old record.RootIdentity) error {
	var next record.RootIdentity
	err := w.inFolder(r, func(f folder) (err error) {
		next.ID, err = f.mark()
		return err
	})
	if err != nil || next.ID == emptyID {
		r.update(func(s *state) { s.ID = cmp.Or(s.ID, next.ID) })
		return err
	}
	// Keep retrying until the store is available, because starting over would leave another marker file behind each
	// time.
	var stored record.RootIdentity
	err = statestore.Await(ctx, w.logger, func() (err error) {
		stored, err = record.SwapRoot(ctx, w.Records, r.path, old, next)
		return err
	})
	if err != nil {
		return err // the marker stays, because the write may have succeeded
	}
	w.logger.InfoContext(ctx, "recorded file root ID", slog.String("root", r.path), slog.String("id", stored.ID))
	r.identify(stored)
	w.AskEach(ctx, w.Members(), &clusterpb.Hello{RootsChanged: true})
	_ = w.inFolder(r, func(f folder) error { // a leftover marker is harmless
		if stored != next {
			return f.remove(next.ID)
		}
		return f.unmark(old.ID)
	})
	return nil
}
