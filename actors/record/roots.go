package record

import (
	"context"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/storage/backend"
)

// RootIdentity tells a file root from another folder at its path.
type RootIdentity struct {
	ID string
}

func identityOf(m *recordpb.RootIdentity) RootIdentity {
	return RootIdentity{ID: m.GetId()}
}

// ReadRoots returns the identities of the file roots by path. Its errors are *errcode.Error.
func ReadRoots(ctx context.Context, store storage.RecordStore) (_ map[string]RootIdentity, err error) {
	defer backend.Convert(&err)
	cluster, _, err := readCluster(ctx, store)
	roots := map[string]RootIdentity{}
	for path, m := range cluster.GetRoots() {
		roots[path] = identityOf(m)
	}
	return roots, err
}

// SwapRoot stores the identity of a file root if the root has none or has old. It returns the identity that is
// stored afterwards. Its errors are *errcode.Error.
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
