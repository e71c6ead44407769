package ownership

import (
	"context"
	"errors"
	"sync"
	"time"

	"godwit/actors/internal/base/owner"
	"godwit/storage"
)

var (
	errFenced = errors.New("this node lost its lease and other nodes may have taken over")
	errLate   = errors.New("this node cannot renew its lease in the state store")
)

// Guard implements fencing: it blocks a node's actions whenever other nodes might take over its shards. Since a process
// can be paused at any point, the guard is checked before each action.
//
// While the lease is late (its renewal is overdue) or idle (not renewed because of inactivity), an action waits for a
// renewal, which proves that the lease was not revoked. Actions from a previous incarnation are rejected. If the lease
// is lost after the check, the store rejects the stale owner's conditional writes.
type Guard struct {
	// Limit is how long the lease remains valid after a renewal.
	Limit time.Duration

	mu sync.Mutex
	// incarnation identifies the node incarnation that may currently perform guarded actions. It is empty while the
	// node is fenced.
	incarnation string
	// The lease is in one of three states. If renewed is set, due is when the last renewal started, and actions are
	// permitted until due plus Limit. If idle is set, the node is inactive and has stopped renewing the lease.
	// Otherwise, actions are waiting for a renewal, and due is when it became necessary.
	renewed, idle bool
	due           instant
	// wasLate is the end of the most recent period in which the lease renewal was overdue.
	wasLate time.Time
	// used is the time of the last guarded action. busy is the number of actions that are waiting or in progress.
	used instant
	busy int
	// wokenAt is when the lease was last woken after being idle for at least longRest. brief is true if the activity
	// since then is expected to be short, such as a scheduled sync that finds nothing to copy.
	wokenAt instant
	brief   bool
	// changed is closed to wake waiting actions. It is nil if none are waiting.
	changed chan struct{}
	// onWake asks the lease holder to renew the lease. It does not block.
	onWake func()
}

// start initializes the guard for a node incarnation, whose actions block until its first lease is written.
func (g *Guard) start(incarnation string, onWake func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.incarnation = incarnation
	g.due = instantNow()
	g.used = instantNow()
	g.onWake = onWake
}

// allow permits actions by the given node incarnation after a successful lease renewal. began is when the renewal
// started.
func (g *Guard) allow(began instant, incarnation string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.isLate() {
		g.wasLate = time.Now()
	}
	g.incarnation = incarnation
	g.due = began
	g.renewed = true
	g.idle = false
	g.notify()
}

// fence rejects all actions until the next call to allow.
func (g *Guard) fence() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.incarnation = ""
	g.renewed = false
	g.idle = false
	g.used = instantNow()
	g.notify()
}

// A node that has been idle for longRest is often woken only by a scheduled sync that finds nothing to copy. During the
// first briefWork after such a wakeup, the guard therefore returns to idle after just briefPause of inactivity. This
// reduces the cost of such a sync from six lease writes to two, which matters if the store bills per request. See
// TestLeaseRestsAfterBriefWork.
const (
	longRest   = 30 * time.Second
	briefWork  = 10 * time.Second
	briefPause = 250 * time.Millisecond
)

// rest lets an inactive node stop renewing its lease. It marks the lease as idle if no action has needed it for the
// given duration, and reports whether it is idle. If so, the next action has to wait for a renewal.
func (g *Guard) rest(after time.Duration) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.brief && elapsed(instantNow(), g.wokenAt) < briefWork {
		after = min(after, briefPause)
	}
	if g.renewed && g.busy == 0 && !g.isLate() && elapsed(instantNow(), g.used) >= after {
		g.renewed = false
		g.idle = true
	}
	return g.idle
}

func (g *Guard) notify() {
	if g.changed != nil {
		close(g.changed)
		g.changed = nil
	}
}

func (g *Guard) isLate() bool { return !g.idle && elapsed(instantNow(), g.due) >= g.Limit }

// Late reports whether the lease has needed renewal for longer than Limit.
func (g *Guard) Late() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.isLate()
}

// LastLate returns the last time at which the lease renewal was overdue, or the zero time if it never was.
func (g *Guard) LastLate() time.Time {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.isLate() {
		return time.Now()
	}
	return g.wasLate
}

// Wake takes the lease out of the idle state, or resets its inactivity timer.
func (g *Guard) Wake() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.use()
	g.brief = false
}

// use records that a guarded action took place. If the lease is idle, it asks the holder to renew it.
func (g *Guard) use() {
	now := instantNow()
	if g.idle && elapsed(now, g.used) >= longRest {
		g.wokenAt = now
		g.brief = true
	}
	g.used = now
	if g.idle {
		g.idle = false
		g.due = g.used
		g.onWake()
	}
}

// Busy keeps the lease from becoming idle until done is called.
func (g *Guard) Busy() (done func()) {
	g.beginBusy()
	return g.endBusy
}

func (g *Guard) beginBusy() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.busy++
}

func (g *Guard) endBusy() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.busy--
	g.use()
}

// Check blocks until it is certain that the node incarnation in ctx holds the lease, and then returns nil. It returns a
// temporary error if that incarnation was fenced or ctx is done. A context without an incarnation belongs to an
// external request; any incarnation may serve it, and it waits at most Limit. op and name are used in the error
// message.
func (g *Guard) Check(ctx context.Context, op, name string) error {
	changed, err := g.try(ctx)
	if changed != nil {
		err = g.await(ctx, changed)
	}
	if err != nil {
		return &storage.Error{Kind: storage.ErrUnavailable, Op: op, Name: name, Err: err}
	}
	return nil
}

// try returns an error if an action is not currently permitted, along with a channel to wait on if that may change.
func (g *Guard) try(ctx context.Context) (changed <-chan struct{}, err error) {
	began, bound := ctx.Value(incarnationKey{}).(string)
	g.mu.Lock()
	defer g.mu.Unlock()
	replaced := bound && began != g.incarnation
	if g.incarnation == "" || replaced {
		// A goroutine may be delayed while the node loses its lease and acquires a new one under a new incarnation ID.
		// The lease is then valid again, but another node may have taken over the goroutine's transfer in the meantime.
		// If the goroutine continued, it could publish a file or deliver a webhook for a job that it no longer owns.
		// Its context therefore carries the incarnation ID. See TestGuardKnowsIncarnations.
		return nil, errFenced
	}
	g.use()
	if g.renewed && elapsed(g.used, g.due) < g.Limit {
		return nil, nil
	}
	// The lease is overdue or was idle, for example after a store outage or a system suspend. Another node may have
	// revoked it, so proceeding could write to the same destination as the new owner. On the other hand, failing would
	// abort transfers on every short outage. So wait for the next renewal, which shows whether the lease is still held.
	// See TestLateLeaseSuspends.
	if g.changed == nil {
		g.changed = make(chan struct{})
		if g.isLate() {
			g.onWake() // the holder's timer does not notice a suspend
		}
	}
	return g.changed, errLate
}

// await blocks until an action is permitted or rejected.
func (g *Guard) await(ctx context.Context, changed <-chan struct{}) (err error) {
	defer g.Busy()()
	var timeout <-chan time.Time
	if !HasIncarnation(ctx) {
		timeout = time.After(g.Limit)
	}
	for changed != nil {
		select {
		case <-changed:
			changed, err = g.try(ctx)
		case <-timeout:
			return errLate
		case <-ctx.Done():
			return errors.Join(errLate, context.Cause(ctx))
		}
	}
	return err
}

// incarnationKey is the context key for the node's incarnation ID.
type incarnationKey struct{}

// NewScope returns an actor scope that is bound to the given node incarnation.
func NewScope(incarnation string) *owner.Scope {
	return owner.NewScope(WithIncarnation(context.Background(), incarnation))
}

// WithIncarnation returns a context whose guarded actions are permitted only while the given node incarnation holds the
// lease.
func WithIncarnation(ctx context.Context, incarnation string) context.Context {
	return context.WithValue(ctx, incarnationKey{}, incarnation)
}

// HasIncarnation reports whether ctx was derived from [WithIncarnation].
func HasIncarnation(ctx context.Context) bool { return ctx.Value(incarnationKey{}) != nil }
