package statestore

import (
	"context"
	"fmt"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/actors"
	"godwit/actors/record"
	"godwit/internal/retry"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
)

// wipe removes all records except the cluster and teams records, which are overwritten instead.
func wipe(ctx context.Context, records storage.RecordStore) error {
	var keys []string
	err := eachKey(ctx, records, "", func(page []string) error {
		for _, key := range page {
			if key != record.ClusterKey && key != record.TeamsKey {
				keys = append(keys, key)
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	for _, key := range keys {
		if err := remove(ctx, records, key); err != nil {
			return fmt.Errorf("remove record %s: %w", key, err)
		}
	}
	return nil
}

// remove deletes the current version of a record.
func remove(ctx context.Context, records storage.RecordStore, key string) error {
	for n := 1; ; n++ {
		rec, err := records.Get(ctx, key)
		switch {
		case storage.KindOf(err) == storage.ErrNotFound:
			return nil
		case record.LacksBody(err):
			return record.Discard(ctx, records, key)
		case err == nil:
			err = records.Delete(ctx, key, rec.Version)
		}
		if err == nil || n == maxTries {
			return err
		}
		switch storage.KindOf(err) {
		case storage.ErrMismatch, storage.ErrDenied, storage.ErrCorrupt:
			return err
		}
	}
}

// checkIdle returns an error if a node is running on the store, that is, if a lease is renewed
// during the observation.
func checkIdle(ctx context.Context, records storage.RecordStore, expiry time.Duration) error {
	if err := wakeLeases(ctx, records); err != nil {
		return err
	}
	before, err := heldLeases(ctx, records)
	if err != nil || len(before) == 0 {
		return err
	}
	if err := retry.Sleep(ctx, expiry); err != nil {
		return err
	}
	after, err := heldLeases(ctx, records)
	if err != nil {
		return err
	}
	for key, version := range after {
		if before[key] != version {
			return fmt.Errorf("%w: node %s is running; stop it first", ErrInUse, strings.TrimPrefix(key, actors.LeasePrefix))
		}
	}
	return nil
}

// wakeLeases rewrites all idle leases to prompt their nodes to renew them, which reveals whether those nodes are still
// running.
func wakeLeases(ctx context.Context, records storage.RecordStore) error {
	return eachRecord(ctx, records, actors.LeasePrefix, func(string) bool { return true }, func(one stored) error {
		lease := &recordpb.Lease{}
		readable := one.readErr == nil && proto.Unmarshal(one.Body, lease) == nil
		isIdle := lease.GetIdle() && !lease.GetReleased()
		if !readable || !isIdle {
			return nil
		}
		body, err := proto.Marshal(actors.WokenLease(lease))
		if err == nil {
			_, err = records.CompareAndSwap(ctx, one.Key, body, one.Version)
		}
		if storage.IsLost(err) {
			return fmt.Errorf("%w: node %s is running; stop it first", ErrInUse, lease.GetNode())
		}
		return err
	})
}

// heldLeases returns the versions of all leases that are not released.
func heldLeases(ctx context.Context, records storage.RecordStore) (map[string]storage.Version, error) {
	held := map[string]storage.Version{}
	err := eachLease(ctx, records, func(one stored, lease *recordpb.Lease) {
		if !lease.GetReleased() {
			held[one.Key] = one.Version
		}
	})
	return held, err
}
