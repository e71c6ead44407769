package fetch

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"godwit/internal/hostgate"
	"godwit/internal/panics"
	"godwit/storage/backend"
)

// Aborting a response wastes the bytes that are on their way. From a distant server, that is as much as the connection
// has delivered so far, up to several MiB, which is a large share of a small file. Such a file is therefore fetched with
// requests that need no abort: each new connection asks for one part only.
//
// The first response covers the whole file. When more connections are opened, the rest of its part is requested too,
// and the first worker changes to that response early, while few bytes are on their way. Not splitting the file at all
// would waste nothing either, but it takes several round trips to tell TCP's slow start from a server that limits each
// connection, and such a server would deliver the file that much later.

// handoffAfter is the number of bytes read from the first response. A new connection delivers about that much in the
// round trips that the next one needs for its handshakes, so the worker hardly waits.
const handoffAfter = 192 << 10

// errHandoffDue interrupts reading a part at the offset of a handoff.
var errHandoffDue = errors.New("read interrupted to change to a shorter response")

// isSmallAndDistant reports whether the download avoids aborted responses, at the cost of more requests. It does not if
// the server may reject those, or if one more connection could exceed the user's limit.
func (f *fetcher) isSmallAndDistant() bool {
	mayRequestMore := !f.MayExpire && !f.MayOpenOnce && f.Connections == 0 && f.connectionLimit > 1
	return mayRequestMore && f.Readers == nil && f.share <= 1 && f.run.latency.Load() > int64(sampleInterval)
}

// handoff exchanges the first response for one with only the bytes from offset to end.
type handoff struct {
	offset, end int64
	// claimed is set by the fetcher's loop when it sends the request, or by the worker when it is too late for that.
	claimed atomic.Bool
	ctx     context.Context
	cancel  context.CancelFunc
	// result receives the response, or is closed if there is none. taken is owned by the worker.
	result chan *backend.Response
	taken  bool
}

// newHandoff returns the handoff for a worker that begins a part with resp, or nil if it needs none.
func (f *fetcher) newHandoff(part int, resp *backend.Response) *handoff {
	end := f.Gen.Plan.End(part)
	if !f.small || resp == nil || end-resp.Offset < 2*handoffAfter {
		return nil
	}
	h := &handoff{offset: resp.Offset + handoffAfter, end: end, result: make(chan *backend.Response, 1)}
	h.ctx, h.cancel = context.WithCancel(f.run.ctx)
	return h
}

// startHandoff sends the request of the first worker's handoff, once other workers have taken some of its parts.
func (f *fetcher) startHandoff() {
	first := f.workers[1]
	if first == nil || first.handoff == nil || len(f.workers) == 1 {
		return
	}
	h := first.handoff
	if !h.claimed.CompareAndSwap(false, true) {
		return
	}
	// A server that handles one request at a time never responds while the first response is open.
	timer := time.AfterFunc(min(2*time.Duration(f.run.latency.Load()), maxHold), h.cancel)
	panics.Go(h.ctx, func() {
		defer close(h.result)
		ctx := hostgate.WithClass(h.ctx, hostgate.Extra)
		resp, err := f.openAt(ctx, h.offset, h.end-h.offset)
		hostgate.EndClass(ctx)
		if err != nil {
			return // the worker keeps its response
		}
		if f.checkStart(resp) != nil || !timer.Stop() {
			_ = resp.Body.Close()
			return
		}
		h.result <- resp
	})
}

// isPending reports whether the worker is still before the offset of h, which may be nil.
func (h *handoff) isPending() bool { return h != nil && !h.taken }

// take waits for the response. It returns nil if none was requested or the request failed.
func (h *handoff) take() *backend.Response {
	h.taken = true
	if h.claimed.CompareAndSwap(false, true) {
		return nil
	}
	return <-h.result
}

// abandon ends h, which may be nil, when its worker exits.
func (h *handoff) abandon() {
	if h == nil {
		return
	}
	h.cancel()
	if !h.isPending() {
		return
	}
	if resp := h.take(); resp != nil {
		_ = resp.Body.Close()
	}
}

// finishHandoff changes to the shorter response, if there is one.
func (w *worker) finishHandoff() {
	w.run.AwaitSource(1)
	defer w.run.AwaitSource(-1)
	if resp := w.handoff.take(); resp != nil {
		w.closeAnswer()
		w.use(resp)
	}
}
