package syncio

import (
	"context"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/semaphore"

	"godwit/internal/panics"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/disk"
	"godwit/storage/filecopy"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/syncs"
)

// extraWorkers is how many more files of a page may wait for a local disk, so that many share each flush.
const extraWorkers = 128

// spareWorkers bounds the extra workers of all pages. Each may have three files open, and the limit of
// open files is one for the whole process. No page waits for them.
var spareWorkers = semaphore.NewWeighted(min(4*extraWorkers, disk.OpenFileLimit()/16))

// Hooks connect the work on a page to its caller. All fields are optional. An error of a hook stops
// the page.
type Hooks struct {
	// Concurrency is how many entries use connections at a time; 0 means [Syncer.Concurrency]. More
	// entries may wait for a local disk.
	Concurrency int
	// Memory holds the content of small files. A file that it refuses is left to the caller, like a
	// large one. By default the call has memory of its own.
	Memory filecopy.Memory
	// Resumed reports that an earlier call with these entries may have been interrupted.
	Resumed bool
	// Connection is called before an entry uses connections, and may block.
	Connection func(ctx context.Context) (release func(), err error)
	// Guard is called before each attempt to change the destination, and may block.
	Guard func(ctx context.Context) error
	// Transferred is called concurrently after each read of content. It may block to limit the rate.
	Transferred func(ctx context.Context, n int) error
	// Waiting is called before the page waits to retry entries, with one of them.
	Waiting func(path string, err *errcode.Error)
	// Done is called when entry number i has ended and its result is durable. Large is called instead
	// for an entry that the caller must copy; see [Syncer.Finish]. These calls never overlap.
	Done, Large func(i int, e syncs.Entry)
}

// page is the state of one call that processes entries.
type page struct {
	*Syncer
	hooks Hooks
	paths []string
	slots chan struct{}
	// shares divides slots among small files.
	shares shares
	// streak counts the entries in a row that have failed with a temporary error.
	streak atomic.Int32

	mu sync.Mutex // orders the calls of Done and Large
	// relisted is nil until the source has been listed again, which relisting does once.
	relisted  *syncs.Relisting
	relisting perFolder
	// preview means that nothing may be changed.
	preview bool
	// stranded keeps further files on a mailbox unopened.
	stranded strandedFiles
}

// task is the work on one entry.
type task struct {
	*page
	syncs.Entry
	// result is the caller's entry, which has the given index.
	result *syncs.Entry
	index  int
	// failure is the temporary error of the last attempt, or nil.
	failure *errcode.Error
	// listed is the version of the source in the listing. Source may be replaced by what the server
	// reports for the file itself.
	listed *content.Version
	// listedDestination is the same for Destination.
	listedDestination *content.Version
	// maybeWritten is set if an earlier attempt may have written the destination or a temporary file.
	maybeWritten bool
	// whole is set if the server has reported a wrong size for the source, so that the reported
	// size must be ignored.
	whole bool
	// keptAll is set if the copy that the task writes has all the attributes of its source.
	keptAll bool
	// copying is set while the source is opened for its copy. described is what its server has reported just
	// before the last attempt to open it, and held is its content; both are nil unless the server may deliver
	// the file only once.
	copying   bool
	described *content.Version
	held      *heldFile
	// taken is set once such a server has opened the file for this task.
	taken bool
	// verified is set if the store has confirmed a checksum of the content that the task has written.
	verified bool
	// release releases the task's connections. It is nil if the task has none.
	release func()
}

// Apply executes all actions except Delete, and changes the entries in place. A returned
// error concerns the whole run, and the entries that have not ended are still pending.
func (s *Syncer) Apply(ctx context.Context, entries []syncs.Entry, hooks Hooks) error {
	pending := func(e *syncs.Entry) bool { return e.Action != syncs.NoAction && e.Action != syncs.Delete }
	return s.newPage(entries, hooks).run(ctx, entries, pending, (*task).apply)
}

// Preview executes the actions Stat and Verify as [Syncer.Apply] does, and changes nothing at the
// destination. Afterwards the entries that a run would copy have the action Copy.
func (s *Syncer) Preview(ctx context.Context, entries []syncs.Entry, hooks Hooks) error {
	p := s.newPage(entries, hooks)
	p.preview = true
	undecided := func(e *syncs.Entry) bool { return e.Action == syncs.Stat || e.Action == syncs.Verify || s.mayKeep(e) }
	return p.run(ctx, entries, undecided, (*task).apply)
}

func (s *Syncer) newPage(entries []syncs.Entry, hooks Hooks) *page {
	if hooks.Concurrency <= 0 {
		hooks.Concurrency = s.Concurrency()
	}
	if hooks.Memory == nil {
		hooks.Memory = backend.NewBufferPool(syncs.LargeFile)
	}
	p := &page{
		Syncer: s,
		hooks:  hooks,
		slots:  make(chan struct{}, hooks.Concurrency),
		shares: shares{turn: make(chan struct{}, 1)},
		paths:  make([]string, len(entries)),
	}
	for i := range entries {
		p.paths[i] = entries[i].Path
	}
	return p
}

func (p *page) run(ctx context.Context, entries []syncs.Entry, selects func(*syncs.Entry) bool, action func(*task, context.Context) error) error {
	var tasks []*task
	for i := range entries {
		if e := &entries[i]; selects(e) {
			tasks = append(tasks, &task{
				page:              p,
				Entry:             *e,
				result:            e,
				index:             i,
				listed:            e.Source,
				listedDestination: e.Destination,
				maybeWritten:      p.hooks.Resumed,
			})
		}
	}
	if err := p.retry(ctx, tasks, action); err != nil {
		return err
	}
	if f := p.stranded.other(""); f != nil && p.stranded.heldBack.Load() { // the next page must not lose another file
		return f.explain()
	}
	return nil
}

// round attempts each task once, and reports those that need no other attempt.
func (p *page) round(ctx context.Context, tasks []*task, action func(*task, context.Context) error) error {
	ctx = p.fenced(ctx)
	var next atomic.Int64
	// step executes the next task, and reports whether there was one.
	step := func(ctx context.Context) (bool, error) {
		i := int(next.Add(1)) - 1
		if i >= len(tasks) {
			return false, nil
		}
		t := tasks[i]
		defer t.disconnect()
		if err := t.try(ctx, action); err != nil {
			return false, err
		}
		if t.failure == nil {
			t.report()
		}
		return true, nil
	}
	// The first entry runs alone, because a wrong password that is sent many times may lock the account.
	if !p.loggedIn.Load() && (p.source.scheme.HasHost() || p.destination.scheme.HasHost()) {
		if more, err := step(ctx); !more {
			return err
		}
		p.loggedIn.Store(true)
	}
	workers := p.hooks.Concurrency * p.sharing()
	if p.destination.local != nil {
		workers *= 2
		if len(tasks) > workers && spareWorkers.TryAcquire(extraWorkers) {
			defer spareWorkers.Release(extraWorkers)
			workers += extraWorkers
		}
	}
	// After an error in one entry the other entries still finish, so that they leave nothing
	// behind.
	var group errgroup.Group
	for range min(workers, len(tasks)) {
		group.Go(panics.Func(ctx, func() (err error) {
			defer next.Store(int64(len(tasks)))
			for more := true; more; {
				more, err = step(ctx)
			}
			return err
		}))
	}
	return group.Wait()
}

func (t *task) report() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.held = nil
	t.rules.MarkVerified(&t.Entry)
	if t.Outcome == syncs.Failed && t.Source != nil && t.listed != nil {
		t.Source = t.listed // the run retries the entry, and must not take a refused response for the listing
	}
	*t.result = t.Entry
	hook := t.hooks.Done
	if t.Action != syncs.NoAction {
		hook = t.hooks.Large
	}
	if hook != nil {
		hook(t.index, t.Entry)
	}
}

// connect waits until the task may use connections.
func (t *task) connect(ctx context.Context) error {
	if err := context.Cause(ctx); err != nil || t.release != nil {
		return stopping(err)
	}
	var err error
	if _, small := backend.SmallFileSize(ctx); small {
		t.release, err = t.shares.join(ctx, t.sharing(), t.reserve)
	} else {
		t.release, err = t.reserve(ctx)
	}
	return stopping(err)
}

// reserve waits for one of the page's connections.
func (p *page) reserve(ctx context.Context) (release func(), err error) {
	select {
	case p.slots <- struct{}{}:
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	if p.hooks.Connection == nil {
		return func() { <-p.slots }, nil
	}
	disconnect, err := p.hooks.Connection(ctx)
	if err != nil {
		<-p.slots
		return nil, err
	}
	return func() { disconnect(); <-p.slots }, nil
}

func (t *task) disconnect() {
	if t.release != nil {
		t.release()
		t.release = nil
	}
}

func (p *page) guard(ctx context.Context) error {
	if p.hooks.Guard == nil {
		return nil
	}
	return stopping(p.hooks.Guard(ctx))
}

// fenced returns a context in which the backends call the Guard hook before each attempt to change
// the destination.
func (p *page) fenced(ctx context.Context) context.Context {
	return storage.WithPrecondition(ctx, func() error { return p.guard(ctx) })
}

// apply executes actions until the entry has ended or is left to the caller.
func (t *task) apply(ctx context.Context) error {
	if err := t.connect(ctx); err != nil {
		return err
	}
	switch t.Action {
	case syncs.RemoveSource:
		if err := t.checkShown(ctx); err != nil {
			return err
		}
		return t.removeSource(ctx)
	case syncs.Restore:
		return t.restore(ctx)
	}
	if _, err := t.finishRemoval(ctx, t.Path); err != nil {
		return err
	}
	if t.Action == syncs.RecoverCopy {
		return t.recoverCopy(ctx)
	}
	if t.hooks.Resumed && !t.source.scheme.IsStore() {
		t.Opened = true // perhaps by the interrupted attempt
	}
	if t.maybeWritten && !t.preview {
		if err := t.recover(ctx); err != nil {
			return err
		}
	}
	if t.Action == syncs.Stat {
		if err := t.statBoth(ctx); err != nil {
			return err
		}
	}
	if err := t.confirmStable(ctx); err != nil {
		return err
	}
	if t.Action == syncs.Verify {
		verify := t.verify
		switch {
		case t.rules.RemoveSource:
			verify = t.verifyMove
		case t.rules.StoredAgain(&t.Entry):
			verify = t.refresh
		case t.needsRecheck():
			verify = t.recheck
		}
		if err := verify(ctx); err != nil {
			return err
		}
	}
	if t.mayKeep(&t.Entry) {
		if err := t.keepIfNewer(ctx); err != nil {
			return err
		}
	}
	if t.Action != syncs.Copy || t.preview {
		return nil
	}
	if err := t.checkShown(ctx); err != nil {
		return err
	}
	pending := t.Entry
	err := t.renameOrCopy(ctx)
	if err == nil {
		return t.proveArrival(ctx, pending)
	}
	if t.clearsFolder(ctx, err) {
		return t.apply(ctx)
	}
	return err
}
