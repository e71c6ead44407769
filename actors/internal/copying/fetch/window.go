package fetch

import (
	"sync/atomic"
	"time"

	"godwit/internal/retry"
)

// windowPollInterval is how often a blocked worker checks whether the sliding window has advanced. In the meantime, the
// reader has a full window of data to consume.
const windowPollInterval = 5 * time.Millisecond

// Window restricts a download's connections to a sliding byte range, which its owner advances. Parts are assigned in
// order and in short runs, and no part starts beyond the window. A worker that reaches the end of the window exits,
// unless it is the last worker and has the first missing part. Waiting workers therefore never block an earlier part
// from being fetched. A Window is safe for concurrent use.
type Window struct {
	size  int64
	start atomic.Int64
	// limit is the last offset at which a part may begin. Unlike start, it can decrease.
	limit atomic.Int64
}

// NewWindow returns a window of size bytes that begins at start. Its limit is 0; see [Window.Limit].
func NewWindow(start, size int64) *Window {
	w := &Window{size: size}
	w.start.Store(start)
	return w
}

// Start returns the offset at which the window begins.
func (w *Window) Start() int64 { return w.start.Load() }

// MoveTo advances the window to start. It never moves the window backward.
func (w *Window) MoveTo(start int64) {
	for old := w.start.Load(); old < start && !w.start.CompareAndSwap(old, start); {
		old = w.start.Load()
	}
}

// Limit shortens the window so that no part begins after offset, until the next call. The part at the start of the
// window is always allowed.
func (w *Window) Limit(offset int64) { w.limit.Store(offset) }

// isBeyondWindow reports whether a part begins beyond the window.
func (f *fetcher) isBeyondWindow(part int) bool {
	if f.Window == nil {
		return false
	}
	offset, _ := f.Gen.Plan.Part(part)
	start := f.Window.Start()
	return offset-start >= f.Window.size || offset > max(start, f.Window.limit.Load())
}

// shortenRun limits how many consecutive parts a worker is assigned, and frees the rest for other workers. This keeps
// all connections close together in the file, so that they fit in the sliding window or the hash can keep up.
func (f *fetcher) shortenRun(id int) {
	const noWorker = -1
	var size int64
	switch {
	case f.connectionLimit == 1:
		return
	case f.Window != nil:
		size = f.Window.size / int64(f.connectionLimit)
	case f.hashesInParallel():
		size = f.Gen.Plan.PartSize
	case f.keepsNearHash():
		size = f.hashSpan() / int64(f.tuner.Target())
	default:
		return
	}
	first, last := f.dispatcher.Run(id)
	end := first + int(max(size/f.Gen.Plan.PartSize, 1))
	if end <= last && f.dispatcher.TakeFrom(noWorker, end) {
		f.dispatcher.Release(noWorker)
	}
}

// startInOrder starts a worker at the first free part, unless that part is beyond the window.
func (f *fetcher) startInOrder(id int) bool {
	part, ok := f.dispatcher.Missing(1, f.Gen.Plan.Count())
	if !ok || (f.isBeyondWindow(part) && len(f.workers) > 0) || !f.dispatcher.Take(id, part) {
		return false
	}
	f.start(id, part, f.dispatcher.Last(id), nil)
	return true
}

// mustYield reports whether a worker whose next part is beyond the sliding window must exit rather than wait. Only the
// last remaining worker may wait, and only if no earlier part is missing; otherwise it could keep that part from being
// fetched.
func (f *fetcher) mustYield(part int) bool {
	_, earlier := f.dispatcher.Missing(1, part-1)
	return earlier || len(f.workers) > 1
}

// awaitWindow waits until the worker's part is inside the window. It returns false if the run stops first.
func (w *worker) awaitWindow() bool {
	for w.isBeyondWindow(w.part) {
		if w.run.finishing.Load() || retry.Sleep(w.run.ctx, windowPollInterval) != nil {
			return false
		}
	}
	return true
}
