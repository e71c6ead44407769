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

// Guard blocks the actions of a node at times when other nodes might take over its work. Since a
// process can be paused at any point, the guard is checked before each action.
//
// While the lease is late (its renewal is overdue) or idle (not renewed, for lack of work), an
// action waits for a renewal, which proves that the lease was not revoked. Actions of an
// incarnation that has ended are refused. If the lease is lost after the check, the store refuses
// the conditional writes of the stale owner.
type Guard struct {
	// Limit is how long a renewal is valid.
	Limit time.Duration

	mu sync.Mutex
	// incarnation is the incarnation whose actions are permitted. It is empty while the node is fenced.
	incarnation string
	// renewed means that the last renewal permits actions for Limit after due, which is when that renewal
	// started. idle means that the lease is not being renewed for lack of work. If neither is set, actions
	// wait for a renewal, and due is when that renewal became necessary.
	renewed, idle bool
	due           instant
	// wasLate is when the last period of lateness ended.
	wasLate time.Time
	// used is the time of the last action; busy counts the actions that are waiting or in progress.
	used instant
	busy int
	// wokenAt is when an action last ended an idle period of at least longRest. brief means that the work
	// since then may be short, such as a scheduled sync that finds nothing to copy.
	wokenAt instant
	brief   bool
	// changed is closed when waiting actions must check again; nil if none waits.
	changed chan struct{}
	// onWake asks the holder for a renewal. It does not block.
	onWake func()
}

// start makes actions of an incarnation wait for its first lease.
func (g *Guard) start(incarnation string, onWake func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.incarnation = incarnation
	g.due = instantNow()
	g.used = instantNow()
	g.onWake = onWake
}

// allow permits the actions of an incarnation after a successful renewal that started at began.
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

// fence refuses all actions until the next call of allow.
func (g *Guard) fence() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.incarnation = ""
	g.renewed = false
	g.idle = false
	g.used = instantNow()
	g.notify()
}

// A node that has been idle for longRest is often woken only by a scheduled sync that finds nothing to copy.
// During the first briefWork after such a wake, the guard therefore becomes idle again after only briefPause
// without an action. That sync then costs two writes of the lease instead of six, which matters in a store
// that bills each request. TestLeaseRestsAfterBriefWork shows this.
const (
	longRest   = 30 * time.Second
	briefWork  = 10 * time.Second
	briefPause = 250 * time.Millisecond
)

// rest makes the guard idle if there has been no action for the given duration, and reports whether
// the guard is idle. The next action then waits for a renewal.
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

// Late reports whether a renewal has been needed for longer than Limit.
func (g *Guard) Late() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.isLate()
}

// LastLate returns when the lease was last late, the zero time if never.
func (g *Guard) LastLate() time.Time {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.isLate() {
		return time.Now()
	}
	return g.wasLate
}

// Wake ends or postpones the idle state of the lease.
func (g *Guard) Wake() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.use()
	g.brief = false
}

// use records an action. If the lease is idle, use asks the holder to renew it.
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

// Check waits until the node certainly holds its lease as the incarnation in ctx, and then returns
// nil. It returns a temporary error if that incarnation or ctx has ended. A context without an
// incarnation belongs to an external request; any incarnation may serve such a request, and it
// waits no longer than Limit. op and name appear in the error.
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

// try returns why an action is not permitted now, and a channel if waiting may change that.
func (g *Guard) try(ctx context.Context) (changed <-chan struct{}, err error) {
	began, bound := ctx.Value(incarnationKey{}).(string)
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.incarnation == "" || (bound && began != g.incarnation) {
		// A goroutine is delayed, the node loses its lease, and the node then gets a lease for a new
		// incarnation. The lease is valid again, but another node may have taken the goroutine's transfer in
		// between. If the goroutine continued, it could publish a file or deliver a webhook for work that it
		// does not own. Its context therefore names its incarnation. TestGuardKnowsIncarnations shows this.
		return nil, errFenced
	}
	g.use()
	if g.renewed && elapsed(g.used, g.due) < g.Limit {
		return nil, nil
	}
	// The lease is late or was idle, for example after an outage of the store or a suspension of the machine.
	// Another node may have revoked it, so acting could write to the same destination as the new owner.
	// Failing would abort transfers at each short outage. The action therefore waits for the next renewal,
	// which settles the question. TestLateLeaseSuspends shows this.
	if g.changed == nil {
		g.changed = make(chan struct{})
	}
	return g.changed, errLate
}

// await waits until an action is permitted or refused.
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

// incarnationKey is the context key of the incarnation.
type incarnationKey struct{}

// NewScope returns the scope for an actor of one incarnation.
func NewScope(incarnation string) *owner.Scope {
	return owner.NewScope(WithIncarnation(context.Background(), incarnation))
}

// WithIncarnation returns a context for the work of an incarnation.
func WithIncarnation(ctx context.Context, incarnation string) context.Context {
	return context.WithValue(ctx, incarnationKey{}, incarnation)
}

// HasIncarnation reports whether a context comes from [WithIncarnation].
func HasIncarnation(ctx context.Context) bool { return ctx.Value(incarnationKey{}) != nil }
