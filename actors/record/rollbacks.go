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
	// rollbackShownFor is how long the status shows a rollback.
	rollbackShownFor = 24 * time.Hour
	// maxLostWrites limits the times in the cluster record. Each node that detects a rollback adds one.
	maxLostWrites = 256
)

// Rollbacks keeps the rollbacks of the state store in the cluster record, so that all nodes learn of a rollback that
// one node detected, even after a restart. It is safe for concurrent use. A nil Rollbacks knows of none.
type Rollbacks struct {
	Records storage.RecordStore
	// known is the cluster record as last read or written.
	known atomic.Pointer[recordpb.Cluster]
}

// Add records a rollback that discarded a write made at the given time. It retries until ctx ends, because the
// store has just failed and a rollback is detected only once.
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

// Refresh reads the rollbacks that Recent and LostWriteBetween report. Its errors are *errcode.Error.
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

// Recent returns when the last rollback was detected, and whether the status still shows it.
func (r *Rollbacks) Recent() (time.Time, bool) {
	if r == nil {
		return time.Time{}, false
	}
	detected := r.known.Load().GetRollbackTime().AsTime()
	return detected, time.Since(detected) < rollbackShownFor
}

// LostWriteBetween reports whether a rollback discarded a write made between two times. A zero end means no end.
func (r *Rollbacks) LostWriteBetween(start, end time.Time) bool {
	return r != nil && slices.ContainsFunc(r.known.Load().GetLostWriteTimes(), func(lost *timestamppb.Timestamp) bool {
		return !lost.AsTime().Before(start) && (end.IsZero() || lost.AsTime().Before(end))
	})
}
