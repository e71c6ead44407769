package statestore

import (
	"context"

	"godwit/node/config"
	"godwit/storage"
	"godwit/storage/backend"
)

// ClusterID returns the id of the cluster in a store. The error wraps [ErrNoStore] if there is none.
func ClusterID(ctx context.Context, records storage.RecordStore) (string, error) {
	_, cluster, err := readCluster(ctx, records)
	return cluster.GetId(), err
}

// Identify returns the URL of a configuration's state store, without secrets, and the id of its cluster.
func Identify(ctx context.Context, cfg config.Config) (store, cluster string, err error) {
	err = withRecords(cfg, false, func(_ config.Config, at config.StateStore, records storage.RecordStore) error {
		store = at.Redacted()
		cluster, err = ClusterID(ctx, records)
		return err
	})
	return store, cluster, err
}

// HasWork reports whether a store contains any transfer, sync, group or task.
func HasWork(ctx context.Context, records storage.RecordStore) (bool, error) {
	keys, err := records.List(ctx, shardsPrefix, "", 1)
	if err != nil {
		return false, backend.StoreError(err)
	}
	return len(keys) > 0, nil
}
