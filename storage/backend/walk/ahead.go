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
	// nearMemory is how many bytes the finished reads that come before a folder may hold, for that
	// folder to be read ahead. If all finished reads hold more than aheadMemory, the farthest are
	// dropped. Each running read holds minSortMemory at most, until its folder is due.
	nearMemory  = 2 << 20
	aheadMemory = 12 << 20
	// folderOverhead is the memory of a folder without its entries, and runOverhead that of reading a
	// run of its temporary file.
	folderOverhead = 4 << 10
	runOverhead    = 64 << 10
	// maxAheadRuns bounds the temporary file of a folder that is not due yet.
	maxAheadRuns = 64
	// maxLead bounds how long a listing waits for a server because it has read ahead.
	maxLead = time.Minute
	// repeatedWithin is how close two failures must be to suggest a limit on connections.
	repeatedWithin = 5 * time.Second
)

// errTooLarge ends the read of a folder that has to wait for its turn.
var errTooLarge = errors.New("folder is too large to prefetch")

// ahead reads the folders of a listing before their turn, the nearest first.
//
// Only a read that has succeeded is used. After a failure the walker reads the folder itself, in its
// turn and while no other read runs. No error and no evidence of absence is therefore out of date, or
// caused by the number of requests.
//
// Its methods run in the goroutine of the walker. No read waits for the walker, so a listing whose
// consumer pauses soon holds no connection.
type ahead struct {
	// ctx ends with the listing.
	ctx    context.Context
	cancel context.CancelFunc
	// read reads a folder once.
	read func(ctx context.Context, f *folder, before func() error) error
	// concurrency is the most reads at a time, and limit is Tree.Limit.
	concurrency int
	limit       func() int
	// excused is when the walker could last read a folder whose fetch had failed.
	excused time.Time
	// queue has the known folders whose turn has not come, in the order of the listing. Of the
	// subfolders of a folder that were never started, it has only the first.
	queue []*fetch
	// running counts the reads that have not been received from ended.
	running int
	ended   chan *fetch
	// held is the memory of the finished reads in the queue, in bytes.
	held int
	// caughtUp is when the successful reads would have ended, had they run one at a time. Until then, a
	// server may refuse requests because of their rate.
	caughtUp time.Time
}

// fetch is the read of one folder.
type fetch struct {
	path   string
	parent *folder
	state  fetchState
	// last is set if the next subfolder of the parent is not in the queue yet.
	last  bool
	began time.Time
	// capacity is the memory that the folder may use once it is due, and 0 before.
	capacity atomic.Int64

	// The results. After a failure, notBefore is the time until which the server wants no request.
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

type aheadKey struct{}

// IsAhead reports whether a call of [Tree.ReadDir] reads a folder before its turn. If it fails, it is repeated.
func IsAhead(ctx context.Context) bool { return ctx.Value(aheadKey{}) != nil }

func newAhead(ctx context.Context, w *walker) *ahead {
	concurrency := w.concurrency()
	a := &ahead{concurrency: concurrency, limit: w.Limit, ended: make(chan *fetch, concurrency)}
	a.ctx, a.cancel = context.WithCancel(context.WithValue(ctx, aheadKey{}, true))
	a.read = func(ctx context.Context, f *folder, before func() error) error {
		err := w.readOnce(ctx, f, w.wanted, before)
		f.noLoop = err == nil && w.rulesOutLoop(ctx, f)
		return err
	}
	return a
}

// close ends all reads, and releases their results.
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

// expand makes the subfolders of a folder known. It may be called repeatedly. Folders below
// deepLevel, where a tree probably has no end, are not read ahead.
func (a *ahead) expand(f *folder) {
	if a.concurrency == 1 || f.subfolders == 0 || f.next != nil || strings.Count(f.path, "/") >= deepLevel {
		return
	}
	f.next, f.stop = iter.Pull(f.subfolderPaths)
	a.enqueueNext(f)
}

// enqueueNext adds the next subfolder of a folder to the queue.
func (a *ahead) enqueueNext(parent *folder) {
	if path, ok := parent.next(); ok {
		i, _ := a.find(path)
		a.queue = slices.Insert(a.queue, i, &fetch{path: path, parent: parent, last: true})
	}
}

func (a *ahead) find(path string) (int, bool) {
	return slices.BinarySearchFunc(a.queue, path, func(r *fetch, path string) int { return strings.Compare(r.path, path) })
}

// take returns the folder whose turn has come, and which may use capacity bytes. If the walker has to read
// the folder, take returns nil and the fetch that has failed, if any.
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
		_ = retry.Sleep(a.ctx, time.Until(r.notBefore)) // the next read notices a cancellation
		return nil, r
	}
	a.held -= r.folder.memory()
	return r.folder, nil
}

// wait returns when no read is running.
func (a *ahead) wait() {
	for a.running > 0 {
		a.receive()
	}
}

// fill starts as many reads as the limits allow. It starts none beyond a read that has failed, because
// the cause may concern all folders.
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

// allowed returns how many reads may run at present.
func (a *ahead) allowed() int {
	if a.limit == nil {
		return a.concurrency
	}
	return min(max(a.limit(), 1), a.concurrency)
}

// freeCapacity drops the farthest results while there are too many. They are read again later.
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

// drop gives up a read. One that is running continues, so that its connection can be used again.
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

// checkCapacity is called by the read before each entry.
func (r *fetch) checkCapacity() error {
	entries := r.folder.entries
	if capacity := r.capacity.Load(); capacity > 0 {
		entries.limit = int(capacity)
	} else if len(entries.runs) >= maxAheadRuns {
		return errTooLarge
	}
	return nil
}

// receive waits for the end of a read.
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
		if r.folder.noLoop { // else the walker first checks for a loop
			a.expand(r.folder)
		}
	}
	panics.Raise(r.err)
}

// addLead moves caughtUp for a read that has succeeded.
func (a *ahead) addLead(r *fetch) {
	lead := max(a.caughtUp.Sub(r.began), 0)
	a.caughtUp = r.began.Add(min(lead, maxLead) + r.took)
}

// isTooLarge reports whether the read may have ended with errTooLarge, which a backend need not pass on.
func (r *fetch) isTooLarge() bool { return len(r.folder.entries.runs) >= maxAheadRuns }

// excuse is called when the walker could read a folder after its fetch had failed. Some servers refuse
// one request too many as they refuse a forbidden folder or a wrong password.
// The gate cannot see that, and is told if it happens repeatedly.
func (a *ahead) excuse(r *fetch) {
	if r.isTooLarge() || errors.Is(r.err, ErrChanged) || mayBeThrottling(backend.AsError(r.err)) {
		return
	}
	if time.Since(a.excused) < repeatedWithin {
		hostgate.Latest(a.ctx).HalveConnections(r.began)
	}
	a.excused = time.Now()
}
