package record

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"godwit/internal/retry"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/storage/backend"
)

const (
	// rollbackShownFor is how long a rollback is shown in the status output.
	rollbackShownFor = 24 * time.Hour
	// maxLostWrites limits the number of lost-write timestamps in the cluster record. Each node that detects a rollback
	// adds one.
	maxLostWrites = 256
)

// Rollbacks tracks state store rollbacks in the cluster record, so that a rollback detected by one node is visible to
// all, even after a restart. It is safe for concurrent use. A nil Rollbacks reports no rollbacks.
type Rollbacks struct {
	Records storage.RecordStore
	// known is the cluster record as last read or written.
	known atomic.Pointer[recordpb.Cluster]
}

// Add records a rollback that discarded a write made at the given time. It retries until ctx is done, because the store
// has just failed and each rollback is detected only once.
func (r *Rollbacks) Add(ctx context.Context, lost time.Time) error {
	policy := retry.Policy{Retries: retry.Forever, Backoff: retry.Jitter(50*time.Millisecond, time.Second)}
	return retry.Do(ctx, policy, func() error {
		cluster, version, err := readCluster(ctx, r.Records)
		if err != nil {
			return err
		}
		earlier := cluster.GetLostWriteTimes()
		cluster.LostWriteTimes = append(earlier[max(0, len(earlier)+1-maxLostWrites):], timestamppb.New(lost))
		cluster.RollbackTime = timestamppb.Now()
		r.known.Store(cluster)
		return writeCluster(ctx, r.Records, cluster, version)
	})
}

// Refresh reloads the rollbacks that Recent and LostWriteBetween report. Its errors are *errcode.Error.
func (r *Rollbacks) Refresh(ctx context.Context) (err error) {
	defer backend.Convert(&err)
	if r == nil {
		return nil
	}
	cluster, _, err := readCluster(ctx, r.Records)
	if err == nil {
		r.known.Store(cluster)
	}
	return err
}

// Recent returns when the last rollback was detected, and whether it is recent enough to be shown in the status output.
func (r *Rollbacks) Recent() (time.Time, bool) {
	if r == nil {
		return time.Time{}, false
	}
	detected := r.known.Load().GetRollbackTime().AsTime()
	return detected, time.Since(detected) < rollbackShownFor
}

// LostWriteBetween reports whether a rollback discarded a write made between start and end.
func (r *Rollbacks) LostWriteBetween(start, end time.Time) bool {
	return r != nil && slices.ContainsFunc(r.known.Load().GetLostWriteTimes(), func(lost *timestamppb.Timestamp) bool {
		return !lost.AsTime().Before(start) && lost.AsTime().Before(end)
	})
}
