package record

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"fmt"

	"google.golang.org/protobuf/proto"
	timestamppb "google.golang.org/protobuf/types/known/timestamppb"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

// CheckCluster returns the cluster record, creating it if the store is new. It rejects a store that has a different
// number of shards or is being restored.
func CheckCluster(ctx context.Context, store storage.RecordStore) (*recordpb.Cluster, error) {
	rec, err := store.Get(ctx, ClusterKey)
	if storage.KindOf(err) == storage.ErrNotFound {
		rec.Body, err = createCluster(ctx, store)
	}
	if err != nil {
		return nil, backend.StoreError(err)
	}
	c := &recordpb.Cluster{}
	if err := proto.Unmarshal(rec.Body, c); err != nil {
		return nil, errcode.Errorf(errcode.StoreCorrupt, "cannot decode record %q", ClusterKey)
	}
	if c.Restoring {
		return nil, errcode.Errorf(errcode.StoreInvalid, "backup restore in progress; if 'godwit state import' was interrupted, rerun it with --replace")
	}
	if c.Shards != Shards {
		return nil, errcode.Errorf(errcode.StoreInvalid, "state store has %d shards, but this version requires %d", c.Shards, Shards)
	}
	return c, nil
}

func createCluster(ctx context.Context, store storage.RecordStore) ([]byte, error) {
	body, err := proto.Marshal(&recordpb.Cluster{Id: NewNonce(), Shards: Shards, Format: Format, CreateTime: timestamppb.Now()})
	if err != nil {
		return nil, fmt.Errorf("encode cluster record: %w", err)
	}
	if _, err = store.Create(ctx, ClusterKey, body); err == nil {
		return body, nil
	}
	if _, err = storage.Settle(ctx, store, ClusterKey, body, "", err); err != nil && storage.KindOf(err) != storage.ErrExists {
		return nil, err
	}
	rec, err := store.Get(ctx, ClusterKey)
	return rec.Body, err
}

func readCluster(ctx context.Context, store storage.RecordStore) (*recordpb.Cluster, storage.Version, error) {
	rec, err := store.Get(ctx, ClusterKey)
	if err != nil {
		return nil, "", err
	}
	cluster := &recordpb.Cluster{}
	return cluster, rec.Version, proto.Unmarshal(rec.Body, cluster)
}

func writeCluster(ctx context.Context, store storage.RecordStore, cluster *recordpb.Cluster, version storage.Version) error {
	body, err := proto.Marshal(cluster)
	if err == nil {
		_, err = store.CompareAndSwap(ctx, ClusterKey, body, version)
	}
	return err
}

// NonceSize is the length of a nonce returned by NewNonce.
const NonceSize = 16

// NewNonce returns a random hex string.
func NewNonce() string {
	b := make([]byte, NonceSize/2)
	_, _ = rand.Read(b) // never fails, see crypto/rand
	return hex.EncodeToString(b)
}
