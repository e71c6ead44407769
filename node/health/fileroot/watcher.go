package fileroot

import (
	"cmp"
	"context"
	"io/fs"
	"log/slog"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"godwit/actors"
	"godwit/actors/record"
	"godwit/internal/panics"
	"godwit/node/config"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/storage"
	"godwit/storage/disk"
)

const (
	// interval is the time between two examinations of a root.
	interval = 2 * time.Second
	// frozenAfter is how long an examination may take before the root counts as frozen.
	frozenAfter = 10 * time.Second
)

// Watcher tracks the file roots of a node. It is safe for concurrent use.
type Watcher struct {
	// Records must be set before Load.
	Records storage.RecordStore
	// Members returns the other members. AskEach sends them a hello, and returns their responses in the same order,
	// with nil for each that is missing. Both must be set before Start.
	Members func() []actors.Member
	AskEach func(context.Context, []actors.Member, *clusterpb.Hello) []*clusterpb.HelloResult

	roots   []*root
	host    config.Host
	logger  *slog.Logger
	changed func()
	// lacked are the roots that only other members have.
	lacked atomic.Pointer[[]string]
	// met is closed and replaced when the members change.
	met atomic.Pointer[chan struct{}]
	// judgeSoon signals that a fault has begun or ended.
	judgeSoon chan struct{}
	// sidelined means that the node's work is moving to a node whose roots are in a better condition.
	sidelined atomic.Bool
}

type root struct {
	path string
	// mu is held while state is replaced.
	mu    sync.Mutex
	state atomic.Pointer[state]
}

// state is the state of a root at one time.
type state struct {
	record.RootIdentity
	fault
	// inUse is the folder that the node takes for a root with a marker, or nil.
	inUse *knownFolder
	// replaced is closed when the root has a newer state.
	replaced chan struct{}
}

// New returns a Watcher for the roots of a configuration. It calls changed when a fault begins or ends.
func New(cfg config.Config, changed func()) *Watcher {
	w := &Watcher{host: cfg.Host, logger: cfg.Logger, changed: changed, judgeSoon: make(chan struct{}, 1)}
	w.lacked.Store(new([]string))
	w.met.Store(new(make(chan struct{})))
	for _, path := range cfg.FileRoots {
		r := &root{path: filepath.Clean(path)}
		r.state.Store(&state{fault: newFault(unchecked, r.path, "has not been checked yet"), replaced: make(chan struct{})})
		w.roots = append(w.roots, r)
	}
	return w
}

// Start returns when each root has been examined once. The examinations continue until ctx ends. Nothing waits
// for their end, because a call into a frozen mount cannot be canceled.
func (w *Watcher) Start(ctx context.Context) {
	for _, r := range w.roots {
		panics.Go(ctx, func() { w.repeat(ctx, func() { w.watch(ctx, r) }) })
	}
	known := w.learnRoots(ctx, nil)
	panics.Go(ctx, func() { w.repeat(ctx, func() { known = w.learnRoots(ctx, known) }) })
	for _, r := range w.roots {
		r.awaitState(ctx, func(s *state) bool { return s.condition != unchecked })
	}
}

// MembersChanged makes the node compare its roots with those of new members at once, before work moves.
func (w *Watcher) MembersChanged() { close(*w.met.Swap(new(make(chan struct{})))) }

// repeat calls step at each interval, and when the members change.
func (w *Watcher) repeat(ctx context.Context, step func()) {
	for ctx.Err() == nil {
		met := *w.met.Load()
		step()
		select {
		case <-met:
		case <-time.After(interval):
		case <-ctx.Done():
		}
	}
}

func (w *Watcher) watch(ctx context.Context, r *root) {
	if err := w.settle(ctx, r); err != nil && r.state.Load().condition == unchecked {
		w.logger.WarnContext(ctx, "failed to store file root ID", slog.String("root", r.path), slog.Any("error", err))
	}
	w.look(r)
}

// look examines a root. Only look ends a fault.
func (w *Watcher) look(r *root) {
	before := r.state.Load()
	test := refusesRemoval
	if before.condition == readOnly {
		test = refusesWriter
	}
	timer := w.startTimer(r)
	found := w.examine(r.path, before, test)
	if timer.Stop() { // otherwise a very slow mount would get work after each response
		w.setFault(r, found)
	}
}

// startTimer makes a root count as frozen unless the timer is stopped in time.
func (w *Watcher) startTimer(r *root) *time.Timer {
	return time.AfterFunc(frozenAfter, panics.Guard(context.Background(), func() {
		w.setFault(r, newFault(frozen, r.path, "is not responding; check the mount"))
	}))
}

// inFolder works in the folder of a root, and notices if that hangs.
func (w *Watcher) inFolder(r *root, work func(folder) error) error {
	defer w.startTimer(r).Stop()
	f, err := w.folder(r.path, false)
	if err != nil {
		return err
	}
	return work(f)
}

func (w *Watcher) folder(path string, write bool) (_ folder, err error) {
	if w.host != nil {
		path, err = w.host.Mount(path, write)
	}
	return folder(path), err
}

// examine returns the fault that a root has now. If test is nil, the root need not be writable.
func (w *Watcher) examine(path string, s *state, test writeTest) fault {
	f, err := w.folder(path, test != nil)
	switch {
	case err != nil:
	case s.inUse != nil:
		err = f.isStill(s.inUse, s.ID)
	case !hasMarker(s.ID):
		err = f.verify(s.ID)
	case f.verify(s.ID+copySuffix) == nil:
		err = errCopy
	case w.Members == nil: // for Diagnose, the marker is enough
		err = f.verify(s.ID)
	default:
		err = cmp.Or(f.verify(s.ID), fs.ErrNotExist)
	}
	// A damaged disk does not recover by itself, so writes to it must fail instead of waiting.
	if err == nil && test != nil && test(f, s.ID) && !disk.NeedsFsck(string(f)) {
		err = syscall.EROFS
	}
	return faultOf(path, s.ID, err)
}

func (w *Watcher) setFault(r *root, f fault) {
	before := r.update(func(s *state) {
		s.fault = f
		if f.condition == lost { // a copy that is mounted next may get the same numbers
			s.inUse = nil
		}
	})
	switch {
	case before.fault == f:
		return
	case f.condition == readOnly && !hasMarker(before.ID):
		w.logger.Info("file root is read-only", slog.String("root", r.path))
	case f.condition != usable:
		w.logger.Warn("file root is unavailable", slog.String("reason", f.text))
	case before.condition != unchecked:
		w.logger.Info("file root is available again", slog.String("root", r.path))
	}
	w.changed()
	select {
	case w.judgeSoon <- struct{}{}:
	default:
	}
}

// update changes the state of a root, and returns the previous one.
func (r *root) update(change func(*state)) *state {
	r.mu.Lock()
	defer r.mu.Unlock()
	before := r.state.Load()
	next := *before
	change(&next)
	if next != *before {
		next.replaced = make(chan struct{})
		r.state.Store(&next)
		close(before.replaced)
	}
	return before
}

// awaitState waits for a state that is wanted. It returns false if ctx ends first.
func (r *root) awaitState(ctx context.Context, wanted func(*state) bool) bool {
	for s := r.state.Load(); !wanted(s); s = r.state.Load() {
		select {
		case <-s.replaced:
		case <-ctx.Done():
			return false
		}
	}
	return true
}
