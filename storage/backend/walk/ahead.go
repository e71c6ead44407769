package walk

import (
	"context"
	"errors"
	"iter"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"godwit/internal/hostgate"
	"godwit/internal/panics"
	"godwit/internal/retry"
	"godwit/storage/backend"
)

const (
	// nearMemory and aheadMemory limit the memory used for prefetching, in bytes. A folder is prefetched only if the
	// prefetched folders before it in the listing use less than nearMemory. If all prefetched folders together exceed
	// aheadMemory, those farthest ahead are dropped. A prefetch in progress uses at most minSortMemory until the walk
	// reaches its folder.
	nearMemory  = 2 << 20
	aheadMemory = 12 << 20
	// folderOverhead is a folder's size in memory, excluding its entries. runOverhead is the memory needed to read one
	// sorted run from its temporary file.
	folderOverhead = 4 << 10
	runOverhead    = 64 << 10
	// maxAheadRuns limits how many sorted runs a prefetched folder may spill to disk before the walker reaches it.
	maxAheadRuns = 64
	// maxLead is the maximum time that a listing waits for a rate limit to clear if prefetching may have triggered it.
	maxLead = time.Minute
	// repeatedWithin is used to detect that a server limits connections. If two prefetches fail within this interval
	// although their folders are readable, the listing assumes that it does.
	repeatedWithin = 5 * time.Second
)

// errTooLarge aborts the prefetch of a large folder. The walker reads the folder when it reaches it.
var errTooLarge = errors.New("folder is too large to prefetch")

// ahead prefetches the folders of a listing, nearest first.
//
// Only successful reads are used. After a failure, the walker rereads the folder itself when it reaches it, with no
// other read running. Errors, including "not found", are therefore never stale and never caused by concurrent requests.
//
// Its methods run on the walker's goroutine. Reads never wait for the walker, so a listing releases all its connections
// soon after its consumer pauses.
type ahead struct {
	// ctx is canceled when the listing finishes.
	ctx    context.Context
	cancel context.CancelFunc
	// read reads a folder, without retries.
	read func(ctx context.Context, f *folder, before func() error) error
	// concurrency is the maximum number of concurrent reads. limit is Tree.Limit.
	concurrency int
	limit       func() int
	// excused is the last time the walker successfully read a folder whose prefetch had failed.
	excused time.Time
	// queue holds the known folders that the walk has not reached yet, in listing order. Of a parent's subfolders that
	// are still waiting to be prefetched, only the first is in the queue.
	queue []*fetch
	// running is the number of folder reads whose results have not yet been received from the ended channel.
	running int
	ended   chan *fetch
	// held is the memory in bytes used by the prefetched folders in the queue.
	held int
	// caughtUp estimates when a listing without prefetching would have finished reading the same folders. Until then,
	// this listing has sent requests faster than it otherwise would, so a rejected request may be due to rate limiting.
	caughtUp time.Time
}

// fetch holds the state of a single folder prefetch.
type fetch struct {
	path   string
	parent *folder
	state  fetchState
	// last is true if this is the last of its parent's subfolders to have been queued so far.
	last  bool
	began time.Time
	// capacity is the folder's memory limit in bytes. It is 0 until the walk reaches the folder.
	capacity atomic.Int64

	// Results of the prefetch. After a failure, notBefore is the earliest time at which the server will accept a retry.
	folder    *folder
	err       error
	took      time.Duration
	notBefore time.Time
}

type fetchState int

const (
	waiting fetchState = iota
	running
	finished
	failed
	dropped
)

func newAhead(ctx context.Context, w *walker) *ahead {
	concurrency := w.concurrency()
	a := &ahead{concurrency: concurrency, limit: w.Limit, ended: make(chan *fetch, concurrency)}
	a.ctx, a.cancel = context.WithCancel(backend.ForPrefetch(ctx))
	a.read = func(ctx context.Context, f *folder, before func() error) error {
		err := w.readOnce(ctx, f, w.wanted, before)
		f.noLoop = err == nil && w.rulesOutLoop(ctx, f)
		return err
	}
	return a
}

// close cancels all reads and releases their results.
func (a *ahead) close() {
	a.cancel()
	for _, r := range a.queue {
		a.drop(r)
	}
	for ; a.running > 0; a.running-- {
		r := <-a.ended
		r.folder.close()
	}
}

// expand starts queuing f's subfolders for prefetching. It may be called repeatedly. Folders nested deeper than
// deepLevel are not prefetched, because the tree is then probably infinite.
func (a *ahead) expand(f *folder) {
	if a.concurrency == 1 || f.subfolders == 0 || f.next != nil || strings.Count(f.path, "/") >= deepLevel {
		return
	}
	f.next, f.stop = iter.Pull(f.subfolderPaths)
	a.enqueueNext(f)
}

// enqueueNext adds parent's next subfolder to the queue.
func (a *ahead) enqueueNext(parent *folder) {
	if path, ok := parent.next(); ok {
		i, _ := a.find(path)
		a.queue = slices.Insert(a.queue, i, &fetch{path: path, parent: parent, last: true})
	}
}

func (a *ahead) find(path string) (int, bool) {
	return slices.BinarySearchFunc(a.queue, path, func(r *fetch, path string) int { return strings.Compare(r.path, path) })
}

// take returns the prefetched folder dir, waiting for it if necessary, and raises its memory limit to capacity bytes.
// If the walker must read the folder itself, take returns nil and the failed fetch, if any.
func (a *ahead) take(dir string, capacity int) (*folder, *fetch) {
	if len(a.queue) == 0 || a.queue[0].path != dir {
		return nil, nil
	}
	r := a.queue[0]
	r.capacity.Store(int64(capacity))
	for len(a.ended) > 0 {
		a.receive()
	}
	for a.fill(); r.state == waiting || r.state == running; a.fill() {
		a.receive()
	}
	a.queue = slices.Delete(a.queue, 0, 1)
	if r.state == failed {
		_ = retry.Sleep(a.ctx, time.Until(r.notBefore)) // the next read detects cancellation
		return nil, r
	}
	a.held -= r.folder.memory()
	return r.folder, nil
}

// wait blocks until no read is running.
func (a *ahead) wait() {
	for a.running > 0 {
		a.receive()
	}
}

// fill starts as many prefetches as the limits allow. It stops at the first failed prefetch in the queue, because the
// same problem may affect the folders after it.
func (a *ahead) fill() {
	before := 0
	allowed := a.allowed()
	for i := 0; i < len(a.queue) && a.running < allowed && before < nearMemory; i++ {
		switch r := a.queue[i]; r.state {
		case failed:
			return
		case finished:
			before += r.folder.memory()
		case waiting:
			a.freeCapacity()
			a.start(a.ctx, r)
		case running, dropped:
		}
	}
}

// allowed returns the current limit on concurrent reads.
func (a *ahead) allowed() int {
	if a.limit == nil {
		return a.concurrency
	}
	return min(max(a.limit(), 1), a.concurrency)
}

// freeCapacity drops the results farthest ahead until memory use is within aheadMemory. They are read again later.
func (a *ahead) freeCapacity() {
	for i := len(a.queue) - 1; a.held > aheadMemory; i-- {
		r := a.queue[i]
		if r.state != finished {
			continue
		}
		end := i
		for ; end < len(a.queue) && strings.HasPrefix(a.queue[end].path, r.path); end++ {
			a.drop(a.queue[end])
		}
		a.queue = slices.Replace(a.queue, i, end, &fetch{path: r.path, parent: r.parent})
	}
}

// drop discards a prefetch. If it is still running, it is allowed to finish so that its connection can be reused.
func (a *ahead) drop(r *fetch) {
	if r.state == finished {
		a.held -= r.folder.memory()
		r.folder.close()
	}
	r.state = dropped
}

func (a *ahead) start(ctx context.Context, r *fetch) {
	r.state = running
	r.began = time.Now()
	r.folder = newFolder(r.parent, r.path, minSortMemory)
	a.running++
	panics.Go(ctx, func() {
		r.err = panics.Call(ctx, func() error { return a.read(ctx, r.folder, r.checkCapacity) })
		r.took = time.Since(r.began)
		a.ended <- r
	})
	if r.last {
		a.enqueueNext(r.parent)
	}
}

// checkCapacity is called before each entry is added. It applies the current memory limit, or aborts the prefetch if
// the folder is too large.
func (r *fetch) checkCapacity() error {
	entries := r.folder.entries
	if capacity := r.capacity.Load(); capacity > 0 {
		entries.limit = int(capacity)
	} else if len(entries.runs) >= maxAheadRuns {
		return errTooLarge
	}
	return nil
}

// receive waits for a read to finish and records its result.
func (a *ahead) receive() {
	r := <-a.ended
	a.running--
	switch {
	case r.state == dropped:
		r.folder.close()
	case r.err != nil:
		r.folder.close()
		r.state = failed
		if e := backend.AsError(r.err); e.Code.Retryable() && !r.isTooLarge() {
			r.notBefore = time.Now().Add(min(e.RetryAfter, maxRetryAfter))
		}
	default:
		r.state = finished
		a.held += r.folder.memory()
		a.addLead(r)
		if r.folder.noLoop { // otherwise the walker must check for a loop first
			a.expand(r.folder)
		}
	}
	panics.Raise(r.err)
}

// addLead accounts for the time that a successful prefetch saved, by moving a.caughtUp forward by its duration.
func (a *ahead) addLead(r *fetch) {
	lead := max(a.caughtUp.Sub(r.began), 0)
	a.caughtUp = r.began.Add(min(lead, maxLead) + r.took)
}

// isTooLarge reports whether the prefetch may have been aborted because the folder is too large. It looks at how much
// was read rather than for errTooLarge, because backends need not propagate that error.
func (r *fetch) isTooLarge() bool { return len(r.folder.entries.runs) >= maxAheadRuns }

// excuse is called when the walker successfully reads a folder whose prefetch failed. Some servers reject excess
// requests with the same error as a forbidden folder or a wrong password. The host limiter cannot detect that, so if it
// happens repeatedly, excuse tells it to halve the number of connections.
func (a *ahead) excuse(r *fetch) {
	if r.isTooLarge() || errors.Is(r.err, ErrChanged) || mayBeThrottling(backend.AsError(r.err)) {
		return
	}
	if time.Since(a.excused) < repeatedWithin {
		hostgate.Latest(a.ctx).HalveConnections(r.began)
	}
	a.excused = time.Now()
}
