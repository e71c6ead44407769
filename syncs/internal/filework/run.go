package filework

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/semaphore"

	"godwit/internal/panics"
	"godwit/storage/backend"
	"godwit/storage/disk"
	"godwit/syncs/filetree"
	"godwit/transfer/errcode"
)

// extraWorkers is the number of additional files that may be waiting for a local disk, so that a single flush can cover
// many files.
const extraWorkers = 128

// spareWaiters is a process-wide allowance for files waiting for a local disk, on top of each run's own limit. It is
// shared because each waiting file may hold three file descriptors, and the open file limit applies to the whole
// process.
var spareWaiters = semaphore.NewWeighted(min(16*extraWorkers, disk.OpenFileLimit()/16))

// Work specifies what to do with each file. Attempt and Done are required.
type Work struct {
	// Attempt processes a file. It is called again after a temporary error.
	Attempt func(ctx context.Context, it *Item) error
	// Done is called when a file succeeds or fails permanently. Calls are serialized.
	Done func(it *Item, failure *errcode.Error)
	// Concurrency is the maximum number of files that use connections concurrently; 0 means [Pool.Concurrency].
	// Additional files may be waiting for a local disk.
	Concurrency int
	// Connection is called before a file uses connections, and may block.
	Connection func(ctx context.Context) (release func(), err error)
	// Retries is the maximum number of times that failed files are retried.
	Retries int
	// Final reports whether a temporary error should be treated as permanent and not retried.
	Final func(error) bool
	// Backoff returns the delay after the given number of failed rounds. If it is nil, files are retried immediately.
	Backoff func(failures int) time.Duration
	// Waiting is called before each backoff delay, with one of the failed files.
	Waiting func(path string, err *errcode.Error)
	// Unshared is called, possibly concurrently, for each small file that cannot share a connection because the SFTP
	// server is of an unknown type.
	Unshared func()
}

// run is the state of one call to [Pool.Run].
type run struct {
	Work
	pool  *Pool
	slots chan struct{}
	// shares lets several small files share one connection slot.
	shares shares
	// packs is true if many tiny files may share each connection. It is set by [Item.SourceKeepsFiles].
	packs atomic.Bool
	// waiters limits the number of files waiting for a disk, not counting spareWaiters.
	waiters *semaphore.Weighted
	// addWorker starts a spare worker, if one is available, to use the connection freed by a worker that is waiting for
	// a disk. Each round sets it.
	addWorker func()
	// streak counts consecutive files that failed with a temporary error.
	streak atomic.Int32
	// stranded tracks files that the server has deleted but that are not stored yet. No more files are opened while
	// there are any.
	stranded strandedFiles
	mu       sync.Mutex // serializes calls to Done
}

// Run processes the files with the given paths. A returned error applies to all of them, and Done is not called for the
// unfinished files.
func (p *Pool) Run(ctx context.Context, paths []string, work Work) error {
	if work.Concurrency <= 0 {
		work.Concurrency = p.Concurrency()
	}
	r := &run{Work: work, pool: p, slots: make(chan struct{}, work.Concurrency)}
	r.shares = shares{capacity: int64(p.sharing()) * backend.SmallFile, mutex: make(chan struct{}, 1)}
	r.waiters = semaphore.NewWeighted(int64(r.ownWaiters()))
	items := make([]*Item, len(paths))
	for i, path := range paths {
		items[i] = &Item{Index: i, path: path, run: r}
	}
	if err := r.rounds(ctx, items); err != nil {
		return err
	}
	if f := r.stranded.other(""); f != nil && r.stranded.heldBack.Load() { // fail so that the next call does not lose another file
		return f.explain()
	}
	return nil
}

// ownWaiters returns the number of files in this run that may wait for a local disk without holding a connection, not
// counting the process-wide allowance.
func (r *run) ownWaiters() int { return min(r.Concurrency, defaultConcurrency) * r.pool.sharing() }

// round attempts each item once.
func (r *run) round(ctx context.Context, items []*Item) error {
	var next atomic.Int64
	// step attempts the next item, and reports whether there was one.
	step := func() (bool, error) {
		i := int(next.Add(1)) - 1
		if i >= len(items) {
			return false, nil
		}
		defer items[i].Disconnect()
		err := r.try(ctx, items[i])
		return err == nil, err
	}
	// After an error in one item, let the items in progress finish so that they clean up.
	var group errgroup.Group
	work := func() (err error) {
		defer next.Store(int64(len(items)))
		for more := true; more; {
			more, err = step()
		}
		return err
	}
	// Spare workers take over the connections of workers that are waiting for a disk. Start them only on demand,
	// because each grows a large stack and none are needed if files are only being compared.
	var spare atomic.Int64
	r.addWorker = func() {
		if int(next.Load()) < len(items) && spare.Add(-1) >= 0 {
			group.Go(panics.Func(ctx, work))
		}
	}
	trees := r.pool.Trees
	hasHost := func(tree *filetree.Tree) bool { return tree.Scheme.HasHost() }
	// Run the first item alone, because sending a wrong password many times may lock the account.
	if !r.pool.LoggedIn.Load() && slices.ContainsFunc(trees, hasHost) {
		if more, err := step(); !more {
			return err
		}
		r.pool.LoggedIn.Store(true)
	}
	workers := r.Concurrency * r.pool.sharing()
	if r.pool.mayPack() {
		workers *= packing
	}
	if trees[len(trees)-1].Local != nil {
		spare.Store(int64(max(2*r.ownWaiters()-workers, 0) + extraWorkers))
	}
	for range min(workers, len(items)) {
		group.Go(panics.Func(ctx, work))
	}
	return group.Wait()
}

// finish reports an item's final result.
func (r *run) finish(it *Item, failure *errcode.Error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	it.held = nil
	it.finished = true
	r.Done(it, failure)
}
