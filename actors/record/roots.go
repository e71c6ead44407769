package record

import (
	"context"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/storage/backend"
)

// RootIdentity identifies a directory that nodes are configured to store files in. It lets a node notice when a
// different directory appears at the same path.
type RootIdentity struct {
	ID string
}

func identityOf(m *recordpb.RootIdentity) RootIdentity {
	return RootIdentity{ID: m.GetId()}
}

// ReadRoots returns the file roots' identities, keyed by path. Its errors are *errcode.Error.
func ReadRoots(ctx context.Context, store storage.RecordStore) (_ map[string]RootIdentity, err error) {
	defer backend.Convert(&err)
	cluster, _, err := readCluster(ctx, store)
	roots := map[string]RootIdentity{}
	for path, m := range cluster.GetRoots() {
		roots[path] = identityOf(m)
	}
	return roots, err
}

// SwapRoot sets a file root's identity to next, provided that it is currently unset or equal to old. It returns the
// resulting identity. Errors are of type *errcode.Error.
func SwapRoot(ctx context.Context, store storage.RecordStore, path string, old, next RootIdentity) (_ RootIdentity, err error) {
	defer backend.Convert(&err)
	for {
		cluster, version, err := readCluster(ctx, store)
		if err != nil {
			return old, err
		}
		if m := cluster.GetRoots()[path]; m != nil && identityOf(m) != old {
			return identityOf(m), nil
		}
		if cluster.Roots == nil {
			cluster.Roots = map[string]*recordpb.RootIdentity{}
		}
		cluster.Roots[path] = &recordpb.RootIdentity{Id: next.ID}
		if err := writeCluster(ctx, store, cluster, version); !isWriteConflict(err) {
			return next, err
		}
	}
}
