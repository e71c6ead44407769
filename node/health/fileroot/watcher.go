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
	// interval is the time between two checks of a root.
	interval = 2 * time.Second
	// frozenAfter is how long a check may take before the root is considered frozen.
	frozenAfter = 10 * time.Second
)

// Watcher tracks the file roots of a node. It is safe for concurrent use.
type Watcher struct {
	// Records must be set before Load.
	Records storage.RecordStore
	// Members returns the other members. AskEach sends each of them a Hello, and returns their responses in the same
	// order, with nil for those that did not respond. Both must be set before Start.
	Members func() []actors.Member
	AskEach func(context.Context, []actors.Member, *clusterpb.Hello) []*clusterpb.HelloResult

	roots   []*root
	host    config.Host
	logger  *slog.Logger
	changed func()
	// lacked lists the roots that only other members have.
	lacked atomic.Pointer[[]string]
	// met is closed and replaced whenever cluster membership changes.
	met atomic.Pointer[chan struct{}]
	// judgeSoon is signaled when a fault appears or clears, to update the node's diagnosis without waiting for the next
	// periodic check.
	judgeSoon chan struct{}
	// sidelined is set while this node's jobs are reassigned to nodes with healthier file roots.
	sidelined atomic.Bool
}

type root struct {
	path string
	// mu is held while state is replaced.
	mu    sync.Mutex
	state atomic.Pointer[state]
}

// state is an immutable snapshot of a root's state.
type state struct {
	record.RootIdentity
	fault
	// inUse is the folder that the node currently accepts as the root, or nil. It is used only for roots with a marker.
	inUse *knownFolder
	// replaced is closed when this snapshot is superseded by a newer one.
	replaced chan struct{}
}

// New returns a Watcher for the configured roots. It calls changed when a fault appears or clears.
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

// Start returns once each root was checked. The checks continue until ctx is done. They are never waited for, because a
// call into a frozen mount cannot be canceled.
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

// MembersChanged triggers an immediate comparison of this node's roots with those of new members, before jobs move.
func (w *Watcher) MembersChanged() { close(*w.met.Swap(new(make(chan struct{})))) }

// repeat calls step periodically and whenever cluster membership changes, until ctx is done.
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

// look checks a root. It is the only function that clears a fault.
func (w *Watcher) look(r *root) {
	before := r.state.Load()
	test := refusesRemoval
	if before.condition == readOnly {
		test = refusesWriter
	}
	timer := w.startTimer(r)
	found := w.examine(r.path, before, test)
	if timer.Stop() { // otherwise a very slow mount would get jobs after each response
		w.setFault(r, found)
	}
}

// startTimer starts a watchdog for a file system call that may hang. Unless the caller stops the returned timer within
// frozenAfter, the root is marked as frozen.
func (w *Watcher) startTimer(r *root) *time.Timer {
	return time.AfterFunc(frozenAfter, panics.Guard(context.Background(), func() {
		w.setFault(r, newFault(frozen, r.path, "is not responding; check the mount"))
	}))
}

// inFolder calls work with a root's folder, and marks the root as frozen if the call hangs.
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

// examine checks the file root at path and returns its fault, if any. It uses test to detect a read-only file system,
// and skips that check if test is nil.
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
	// A corrupted disk does not recover without repair, so writes to it must fail instead of waiting.
	if err == nil && test != nil && test(f, s.ID) && !disk.NeedsFsck(string(f)) {
		err = syscall.EROFS
	}
	return faultOf(path, s.ID, err)
}

func (w *Watcher) setFault(r *root, f fault) {
	before := r.update(func(s *state) {
		s.fault = f
		if f.condition == lost { // a copy mounted later may get the same inode number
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

// awaitState waits until the state satisfies wanted. It returns false if ctx is done first.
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
