package watch

import (
	"context"
	"io"
	"maps"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"godwit/actors/internal/sharding/index"
	"godwit/actors/record"
	"godwit/internal/caller"
	"godwit/internal/panics"
	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/namespace"
)

// In a cluster, a watch rereads its transfers every rereadInterval in case an update was lost. Watches on many
// transfers do so less often, for a combined rate of rereadRate transfers per second.
const (
	rereadInterval = 5 * time.Second
	rereadRate     = 200
)

// A watch on many transfers briefly batches changes, so that most small files are reported only once, when they
// complete. While batching, it checks every batchStep whether all transfers have finished.
const (
	batchMinimum = 64
	batchDelay   = 200 * time.Millisecond
	batchStep    = 10 * time.Millisecond
)

// parallelReads is the number of transfers that a watch reads concurrently.
const parallelReads = 32

type readResult struct {
	view *record.View
	err  error
}

// Watch delivers the current state of a set of transfers, followed by all changes to them. It is not safe for
// concurrent use.
type Watch struct {
	hub    *Hub
	reader *reader[*record.View]
	// unread lists the IDs of the transfers whose current state has yet to be read.
	unread []string
	// read holds results that were read but not yet delivered.
	read []readResult
	// skipQueued allows omitting queued transfers among the unread IDs.
	skipQueued bool
	// unfinished is the set of watched transfers that have not finished yet. It is nil if all transfers are watched.
	unfinished map[string]struct{}
	all        bool
	// list holds the transfers that have been read but not yet delivered. next fetches the next page, and is nil once
	// there are no more.
	list []*record.View
	next func(context.Context) ([]*record.View, error)
	// seen holds the time of each transfer's last delivered view, because views from different nodes may arrive out of
	// order. If all transfers are watched, terminal ones are removed.
	seen map[string]record.Moment
	// reread is signaled when changes may have been missed.
	reread chan struct{}
	timer  *time.Ticker
	// siblingTimer fires when the watch must look for the changes of siblings. It is nil if none is scheduled.
	siblingTimer <-chan time.Time
	// began is when the watch was created, and lastRead is when it last started reading its transfers.
	began, lastRead time.Time
	// keepsRunning is true if one of the watched transfers runs only as long as a client is watching it. The watch must
	// then regularly tell that transfer's node that the client is still there.
	keepsRunning bool
	// elsewhere holds the transfers that a sibling owns or may resume. The value is true for those that are running.
	elsewhere map[string]bool
}

// Watch starts watching the given transfers, or all transfers if ids is empty. The caller must close the returned
// Watch.
func (h *Hub) Watch(ids []string) *Watch {
	w := &Watch{
		hub:       h,
		reader:    h.all.subscribe(ids...),
		unread:    ids,
		all:       len(ids) == 0,
		reread:    make(chan struct{}, 1),
		seen:      make(map[string]record.Moment, len(ids)),
		timer:     time.NewTicker(rereadInterval),
		began:     time.Now(),
		lastRead:  time.Now(),
		elsewhere: map[string]bool{},
	}
	if w.all {
		w.next = h.pages()
	} else {
		w.unfinished = make(map[string]struct{}, len(ids))
		for _, id := range ids {
			w.unfinished[id] = struct{}{}
		}
	}
	if w.all || h.cfg.Alone {
		w.timer.Stop()
	}
	if !h.cfg.Alone { // on a single node, all changes are published locally
		h.add(w)
	}
	return w
}

// SkipQueued lets the watch omit the initial state of transfers that are still waiting for their first slot. It must be
// called before Next.
func (w *Watch) SkipQueued() { w.skipQueued = true }

// Next waits for the next update. It returns io.EOF once the final states of all named transfers have been delivered. A
// watch on all transfers delivers only those in the namespace of ctx.
func (w *Watch) Next(ctx context.Context) (*record.View, error) {
	for {
		view, again, err := w.wait(ctx)
		switch {
		case err != nil:
			return nil, err
		case again:
		case w.all && namespace.Of(view.State.Spec.ID) != caller.Namespace(ctx):
		case w.accept(view):
			return view, nil
		}
	}
}

// Poll returns the next update for a named transfer if one is available without blocking or reading, and nil otherwise.
func (w *Watch) Poll() *record.View {
	for len(w.unfinished) > 0 && len(w.read)+len(w.unread) == 0 {
		view, ok := w.reader.poll()
		if !ok || w.accept(view) {
			return view
		}
	}
	return nil
}

// wait blocks until an update arrives or the transfers must be reread.
func (w *Watch) wait(ctx context.Context) (view *record.View, again bool, err error) {
	if view, err := w.nextUnread(ctx); view != nil || err != nil {
		return view, false, err
	}
	if w.all {
		if view, ok, err := w.nextListed(ctx); ok || err != nil {
			return view, false, err
		}
	} else if len(w.unfinished) == 0 {
		return nil, false, io.EOF
	}
	for {
		if view, ok := w.reader.poll(); ok {
			return view, false, nil
		}
		select {
		case <-w.siblingsDue():
			w.readSiblings(ctx)
			return nil, true, nil
		case <-w.reader.Ready():
			if w.reader.batched() {
				w.collect(ctx)
			}
		case <-w.reread:
			w.readStale()
			return nil, true, nil
		case <-w.timer.C:
			if w.rereadDue() {
				w.readAgain()
				return nil, true, nil
			}
		case <-ctx.Done():
			return nil, false, backend.AsError(context.Cause(ctx))
		}
	}
}

// collect waits for more changes until batchDelay passes, all transfers finish, or ctx is done.
func (w *Watch) collect(ctx context.Context) {
	for range batchDelay / batchStep {
		if w.allEnded() || retry.Sleep(ctx, batchStep) != nil {
			return
		}
	}
}

// allEnded reports whether a terminal state is pending for every unfinished transfer.
func (w *Watch) allEnded() bool {
	for id := range w.unfinished {
		if view, ok := w.reader.peek(id); !ok || !view.State.Phase.Terminal() {
			return false
		}
	}
	return true
}

// nextUnread returns the current state of the next unread transfer, or nil if there is none.
func (w *Watch) nextUnread(ctx context.Context) (*record.View, error) {
	for len(w.read)+len(w.unread) > 0 {
		if len(w.read) == 0 {
			w.readAhead(ctx)
			continue
		}
		next := w.read[0]
		w.read = w.read[1:]
		if next.view != nil || next.err != nil {
			return next.view, next.err
		}
	}
	return nil, nil
}

// readAhead reads the next transfers in parallel, because each may need a request to the store.
func (w *Watch) readAhead(ctx context.Context) {
	var ids []string
	for ; len(w.unread) > 0 && len(ids) < parallelReads; w.unread = w.unread[1:] {
		id := w.unread[0]
		skipped := w.skipQueued && w.hub.queued.has(id)
		if !skipped && !w.isPublished(id) {
			ids = append(ids, id)
		}
	}
	w.read = make([]readResult, len(ids))
	var reads errgroup.Group
	for i, id := range ids {
		reads.Go(panics.Func(ctx, func() error {
			w.read[i].view, w.read[i].err = w.hub.get(ctx, id, w.skipQueued)
			return nil
		}))
	}
	panics.Raise(reads.Wait())
}

// isPublished reports whether an update for a transfer is already pending, so that its current state does not have to
// be read. In a cluster the update may be stale, so it is trusted only if it shows a completion after the watch
// started. A transfer that runs only while it is watched is always read, so that its node is notified of the watcher.
func (w *Watch) isPublished(id string) bool {
	view, ok := w.reader.peek(id)
	if ok && !w.hub.cfg.Alone {
		return view.State.Phase == transfer.PhaseCompleted && view.State.Finished.After(w.began)
	}
	return ok && !view.State.Spec.WhileAttached
}

// rereadDue reports whether the watched transfers must be reread on this timer tick.
func (w *Watch) rereadDue() bool {
	return w.keepsRunning || len(w.unfinished) < batchMinimum ||
		time.Since(w.lastRead).Seconds()*rereadRate >= float64(w.hub.all.Len())
}

// readAgain schedules a reread of all watched transfers that have not finished.
func (w *Watch) readAgain() {
	w.lastRead = time.Now()
	w.skipQueued = false
	w.unread = slices.Sorted(maps.Keys(w.unfinished))
}

// readStale schedules a reread of the unfinished transfers whose changes may have been missed.
func (w *Watch) readStale() {
	w.skipQueued = false
	w.unread = slices.DeleteFunc(w.hub.takeStale(w), func(id string) bool {
		_, unfinished := w.unfinished[id]
		return !unfinished
	})
	if w.all {
		w.next = w.hub.pages()
		w.list = nil
	}
}

// nextListed returns the next listed transfer, or false at the end of the list.
func (w *Watch) nextListed(ctx context.Context) (*record.View, bool, error) {
	if len(w.list) == 0 && w.next != nil {
		page, err := w.next(ctx)
		if err != nil {
			return nil, false, err
		}
		w.list = page
		if len(page) == 0 {
			w.next = nil
		}
	}
	if len(w.list) == 0 {
		return nil, false, nil
	}
	view := w.list[0]
	w.list = w.list[1:]
	return view, true, nil
}

// accept reports whether view should be delivered, which it should unless it is older than the last one delivered for
// the same transfer. If so, it updates the watch's bookkeeping for that transfer.
func (w *Watch) accept(view *record.View) bool {
	id := view.State.Spec.ID
	now := view.Moment()
	if last, ok := w.seen[id]; ok && now.Before(last) && !w.isAbandoned(view) {
		return false
	}
	w.seen[id] = now
	w.noteSibling(view)
	if view.State.Spec.WhileAttached && !w.keepsRunning && !w.all {
		w.keepsRunning = true
		w.timer.Reset(rereadInterval)
	}
	if view.State.Phase.Terminal() {
		delete(w.unfinished, id)
		if w.all {
			delete(w.seen, id)
		} else if view.State.Phase != transfer.PhaseFailed { // a failed transfer may be retried
			w.hub.release(w, id)
		}
	}
	return true
}

// Close ends the watch.
func (w *Watch) Close() {
	w.timer.Stop()
	w.reader.Close()
	w.hub.remove(w)
}

// watchedPage is the page size for listing transfers in a watch on all transfers.
const watchedPage = 100

// pages returns a function that returns the next page of transfers in the context's namespace on each call. An empty
// page marks the end.
func (h *Hub) pages() func(context.Context) ([]*record.View, error) {
	next := &index.Cursor{}
	return func(ctx context.Context) ([]*record.View, error) {
		for next != nil {
			page, err := h.cfg.Lister.List(ctx, index.Query{
				Namespace: caller.Namespace(ctx),
				After:     *next,
				Limit:     watchedPage,
			})
			if err != nil {
				return nil, err
			}
			next = page.Next
			if len(page.Transfers) > 0 {
				return page.Transfers, nil
			}
		}
		return nil, nil
	}
}
