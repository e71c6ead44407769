package auth

import (
	"context"
	"log/slog"
	"reflect"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"godwit/actors/record"
	"godwit/internal/panics"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

const (
	// refreshAge is the age at which a credential check triggers a background refresh of the cache. Once the cache is
	// older than maxAge, calls wait for the refresh. This limits how long a revoked credential keeps working.
	refreshAge = 4 * time.Second
	maxAge     = 7 * time.Second
	// outageAge is how long the cached record is trusted while the state store is unavailable.
	outageAge = 5 * time.Minute
	// settingsAge is the cache age at which a namespace lookup triggers a background refresh.
	settingsAge = time.Minute
	// minInterval is the minimum time between two reads that callers trigger, for example with
	// unknown tokens.
	minInterval = time.Second
	// fallbackDelay is how long calls wait for a read before they fall back to the cached record.
	fallbackDelay = 2 * time.Second
	// storeTimeout is the timeout for a single state store read or update.
	storeTimeout = 15 * time.Second
)

// RegistryConfig holds the node settings and callbacks that a Registry needs.
type RegistryConfig struct {
	// Roots are the file roots of the node.
	Roots []string
	// HasCommand and HasIssuer report whether the node has a command or an issuer with the given name.
	HasCommand, HasIssuer func(name string) bool
	// Owned returns the kinds of records that exist in namespace ns, other than tokens and role bindings.
	Owned func(ctx context.Context, ns string) ([]string, error)
	// Announce makes all other nodes call [Registry.Reload]. It fails if a node does not confirm.
	Announce func(context.Context) error
	// Changed is called after namespace settings change. It may be nil, and must not block.
	Changed func()
	// Revoked is called with the full list of revocations whenever new ones are seen. RolledBack is called with the
	// record's key after revocations lost in a state store rollback have been restored. Both may be nil and must not
	// block.
	Revoked    func([]record.Fingerprint)
	RolledBack func(key string)
	Logger     *slog.Logger
}

// Registry caches and updates the cluster's namespaces, tokens and bindings. It is safe for concurrent use and
// implements [namespace.Directory].
type Registry struct {
	cfg     RegistryConfig
	records *record.Store
	// current is the cached snapshot. Its timestamp is zero until Open succeeds.
	current atomic.Pointer[Snapshot]
	// store serializes state store reads and updates, so that a stale snapshot never replaces a newer one.
	store *semaphore.Weighted
	// seen remembers the revoked tokens and bindings that this node knows of, so that they can be revoked again if the
	// state store is rolled back. Its other fields are unused. Hold the store semaphore to access it.
	seen recordpb.Teams

	// background is the context for refreshes. Close cancels it.
	background context.Context
	cancel     context.CancelFunc

	mu sync.Mutex
	// last is the most recently started refresh. failed is the time of the last refresh failure; it is reset to zero by
	// a successful refresh.
	last   *refresh
	failed time.Time
}

// refresh is a background read of the record.
type refresh struct {
	began time.Time
	done  chan struct{}
	// err is set before done is closed.
	err error
}

func (f *refresh) running() bool {
	select {
	case <-f.done:
		return false
	default:
		return true
	}
}

// NewRegistry returns a registry that has only the default namespace until it is opened.
func NewRegistry(cfg RegistryConfig) *Registry {
	r := &Registry{cfg: cfg, store: semaphore.NewWeighted(1)}
	r.background, r.cancel = context.WithCancel(panics.WithLogger(context.Background(), cfg.Logger))
	r.current.Store(newSnapshot(&recordpb.Teams{}, time.Time{}))
	return r
}

// Open reads the record for the first time. It may be called again until it succeeds.
func (r *Registry) Open(ctx context.Context, records *record.Store) error {
	r.records = records
	return r.Reload(ctx)
}

// Close cancels any running refresh and waits for it.
func (r *Registry) Close() {
	r.cancel()
	r.mu.Lock()
	last := r.last
	r.mu.Unlock()
	if last != nil {
		<-last.done
	}
}

// Reload immediately refreshes the cache from the state store.
func (r *Registry) Reload(ctx context.Context) error {
	// Use a high priority, so that a revocation takes effect in time even while transfers keep the
	// store busy.
	return r.replace(storage.WithPriority(ctx, storage.PriorityLease), r.read)
}

// replace calls fetch and stores its result as the cached record.
func (r *Registry) replace(ctx context.Context, fetch func(context.Context) (*recordpb.Teams, error)) error {
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	if err := r.store.Acquire(ctx, 1); err != nil {
		return backend.StoreError(err)
	}
	defer r.store.Release(1)
	began := time.Now()
	m, err := fetch(ctx)
	if err != nil {
		return err
	}
	r.noteRevocations(m)
	next := newSnapshot(m, began)
	if last := r.current.Swap(next); r.cfg.Changed != nil && !reflect.DeepEqual(last.settings, next.settings) {
		r.cfg.Changed()
	}
	return nil
}

// change updates the record and notifies the other nodes.
func (r *Registry) change(ctx context.Context, change func(*recordpb.Teams) error) error {
	err := r.replace(ctx, func(ctx context.Context) (*recordpb.Teams, error) { return r.write(ctx, change) })
	if err != nil {
		return err
	}
	if err := r.cfg.Announce(context.WithoutCancel(ctx)); err != nil {
		r.cfg.Logger.WarnContext(ctx, "failed to notify node of a namespace or token change, it will pick up the change later", slog.Any("error", err))
	}
	return nil
}

// startRefresh starts a background refresh and returns it. If one is already running or started very recently, it
// returns that one instead. failing reports whether a refresh failed recently.
func (r *Registry) startRefresh() (f *refresh, failing bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	failing = time.Since(r.failed) < refreshAge
	if r.last != nil && (r.last.running() || time.Since(r.last.began) < minInterval) {
		return r.last, failing
	}
	f = &refresh{began: time.Now(), done: make(chan struct{})}
	r.last = f
	panics.Go(r.background, func() {
		defer close(f.done)
		f.err = r.Reload(r.background)
		r.noteResult(f.err)
	})
	return f, failing
}

func (r *Registry) noteResult(err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if err == nil {
		r.failed = time.Time{}
		return
	}
	if r.failed.IsZero() && r.background.Err() == nil {
		r.cfg.Logger.Warn("failed to read namespaces and tokens, using cached copy", slog.Any("error", err))
	}
	r.failed = time.Now()
}

// Current returns a snapshot that is recent enough to check credentials. While the cache is in regular use, Current
// does not wait for the store. It fails if the store has been unavailable for five minutes.
func (r *Registry) Current(ctx context.Context) (*Snapshot, error) { return r.notOlder(ctx, maxAge) }

// Latest is like Current, but the snapshot is at most a second old. Use it after a lookup found nothing.
func (r *Registry) Latest(ctx context.Context) (*Snapshot, error) {
	return r.notOlder(ctx, minInterval)
}

func (r *Registry) notOlder(ctx context.Context, limit time.Duration) (*Snapshot, error) {
	s := r.current.Load()
	age := time.Since(s.read)
	switch {
	case s.read.IsZero():
		return nil, errcode.Errorf(errcode.ShuttingDown, "node is starting")
	case age < min(limit, refreshAge):
		return s, nil
	}
	f, failing := r.startRefresh()
	bridgesOutage := failing && age < outageAge
	if age < limit || bridgesOutage {
		return s, nil
	}
	var timedOut <-chan time.Time
	if age < outageAge {
		timedOut = time.After(fallbackDelay - time.Since(f.began))
	}
	select {
	case <-f.done:
		if f.err != nil && age >= outageAge {
			return nil, f.err
		}
	case <-timedOut:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	return r.current.Load(), nil
}

// Lookup implements [namespace.Directory]. It starts a background refresh if the name is unknown or
// the copy is old.
func (r *Registry) Lookup(name string) (namespace.Settings, bool) {
	s := r.current.Load()
	settings, found := s.Lookup(name)
	maxAge := settingsAge
	if !found {
		maxAge = minInterval
	}
	if !s.read.IsZero() && time.Since(s.read) >= maxAge {
		r.startRefresh()
	}
	return settings, found
}

// All implements [namespace.Directory].
func (r *Registry) All() []namespace.Settings { return r.current.Load().settings }
