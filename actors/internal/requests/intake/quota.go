package intake

import (
	"context"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"godwit/actors/internal/requests/lists"
	"godwit/actors/record"
	"godwit/internal/caller"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// recountAfter is how long a node caches a namespace's count of waiting transfers.
const recountAfter = time.Second

// Quota limits the number of waiting transfers per namespace. Each node fetches the counts from all nodes and adds the
// transfers that it has created since. The limit is therefore exact for requests to a single node, while transfers
// created on other nodes are noticed after recountAfter. Nothing is written to the store.
type Quota struct {
	Namespaces namespace.Directory
	// Counts returns the transfer counts for the namespace in ctx.
	Counts interface {
		Summary(ctx context.Context) (lists.Summary, error)
	}
	Transfers interface {
		Get(ctx context.Context, id string) (*record.View, error)
	}
	Meter Meter

	// backlogs maps each namespace that has ever had a limit to its *backlog.
	backlogs sync.Map
}

// Meter records quota metrics. It must be safe for concurrent use and must not block.
type Meter interface {
	// QuotaExceeded counts a transfer that was rejected because its namespace has too many waiting
	// transfers.
	QuotaExceeded(namespace string)
}

// backlog is a node's estimate of the number of waiting transfers in a namespace.
type backlog struct {
	// mutex guards waiting and counted.
	mutex   *semaphore.Weighted
	waiting int
	counted time.Time
	// creating is a semaphore in which each in-progress creation holds one unit. inProgress is the number of such
	// creations.
	creating   *semaphore.Weighted
	inProgress atomic.Int64
	// exactCounts counts the calls to countExactly. It lets concurrent requests share one exact count instead of each
	// making its own.
	exactCounts atomic.Int64
}

// reserve reserves quota for a new transfer, or fails with errcode.Quota. The caller must call done
// when the transfer has been created or rejected.
func (q *Quota) reserve(ctx context.Context, id string) (done func(), err error) {
	ns := namespace.Of(id)
	settings, _ := q.Namespaces.Lookup(ns)
	if settings.MaxQueued <= 0 {
		return func() {}, nil
	}
	known, _ := q.backlogs.LoadOrStore(ns, &backlog{
		mutex:    semaphore.NewWeighted(1),
		creating: semaphore.NewWeighted(math.MaxInt64),
	})
	b := known.(*backlog)
	switch reserved, err := b.reserve(ctx, settings.MaxQueued, func() (int, error) { return q.count(ctx, ns) }); {
	case err != nil:
		return nil, backend.AsError(err)
	case reserved:
		return b.done, nil
	}
	// A retried call is not rejected if its transfer already exists.
	if _, err := q.Transfers.Get(ctx, id); err == nil || backend.AsError(err).Code != errcode.NotFound {
		return func() {}, err
	}
	q.Meter.QuotaExceeded(ns)
	e := errcode.Errorf(errcode.Quota,
		"namespace %s has reached its limit on queued transfers (--max-queued %d); try again later", ns, settings.MaxQueued)
	e.Op = "create transfer"
	e.Subject = namespace.Plain(id)
	return nil, e
}

// count returns the number of idle, queued and paused transfers in a namespace.
func (q *Quota) count(ctx context.Context, ns string) (waiting int, err error) {
	summary, err := q.Counts.Summary(caller.WithNamespace(ctx, ns))
	for _, phase := range []transfer.Phase{transfer.PhaseIdle, transfer.PhaseQueued, transfer.PhasePaused} {
		waiting += summary.Transfers[phase.Status()]
	}
	return waiting, err
}

// reserve reports whether one more transfer is within the limit. If so, the caller must call done.
func (b *backlog) reserve(ctx context.Context, limit int, count func() (int, error)) (bool, error) {
	countsBefore := b.exactCounts.Load()
	if err := b.mutex.Acquire(ctx, 1); err != nil {
		return false, err
	}
	defer b.mutex.Release(1)
	var err error
	if b.waiting < limit && time.Since(b.counted) >= recountAfter {
		err = b.estimate(count)
	}
	// The estimate may be too high, so get an exact count before rejecting the transfer. Skip that if another call has
	// started an exact count since this call began.
	if err == nil && b.waiting >= limit && b.exactCounts.Load() == countsBefore {
		err = b.countExactly(ctx, count)
	}
	if err != nil || b.waiting >= limit {
		return false, err
	}
	b.waiting++
	b.inProgress.Add(1)
	return b.creating.TryAcquire(1), nil // always true: only the holder of mutex takes all units
}

func (b *backlog) done() {
	b.inProgress.Add(-1)
	b.creating.Release(1)
}

// estimate recounts the waiting transfers. Transfers that are created meanwhile may be counted
// twice.
func (b *backlog) estimate(count func() (int, error)) error {
	began := time.Now()
	inProgress := int(b.inProgress.Load())
	n, err := count()
	if err == nil {
		b.waiting = n + inProgress
		b.counted = began
	}
	return err
}

// countExactly recounts while no creation is in progress, so that no call is rejected because of an
// estimate.
func (b *backlog) countExactly(ctx context.Context, count func() (int, error)) error {
	if err := b.creating.Acquire(ctx, math.MaxInt64); err != nil {
		return err
	}
	defer b.creating.Release(math.MaxInt64)
	b.exactCounts.Add(1)
	return b.estimate(count)
}
