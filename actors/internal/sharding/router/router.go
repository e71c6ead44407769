package router

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/sharding/ownership"
	"godwit/actors/record"
	"godwit/cluster/placement"
	"godwit/internal/panics"
	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/backoff"
	"godwit/transfer/errcode"
)

// Config configures a Router.
type Config struct {
	// Node is the name of this node, and Registry is the actor that runs its shards.
	Node     string
	Registry message.Asker
	// Peers is nil on a standalone node.
	Peers Peers
	// Siblings is nil on a service. Changed makes the node reread records that it wrote without their actors.
	Siblings Siblings
	Changed  func(keys ...string)
	// Owners looks up the owner of each shard, and Nodes looks up the leases of other nodes.
	Owners *ownership.Directory
	Nodes  *ownership.Nodes
	// Records is used to read a transfer directly from the store if its owner does not respond, and to encrypt secrets in
	// requests to other nodes.
	Records *record.Store
	// RouteTimeout is how long a request is retried while its shard is being migrated. CallTimeout is the timeout for a single
	// call to another node.
	RouteTimeout, CallTimeout time.Duration
	// Random returns a uniformly distributed number in [0,1).
	Random func() float64
}

// Router routes requests to shard owners. It is safe for concurrent use. All methods except Call return errors of type
// *errcode.Error.
type Router struct {
	cfg Config
	// routes is nil until a topology is known.
	routes atomic.Pointer[routes]
	// stopping is set when the node starts shutting down.
	stopping atomic.Bool
}

// New returns a Router. It rejects requests until a topology is set.
func New(cfg Config) *Router { return &Router{cfg: cfg} }

// StopRetrying disables retries. It is called when the node is shutting down.
func (rt *Router) StopRetrying() { rt.stopping.Store(true) }

// The backoff doubles from minBackoff to maxBackoff.
const (
	minBackoff = 25 * time.Millisecond
	maxBackoff = 400 * time.Millisecond
)

// recordFallbackDelay is how long a read waits for a transfer's owner before falling back to the stored record.
const recordFallbackDelay = time.Second

// Request sends a request to the transfer's owner. Requests that were not executed or are idempotent are retried
// until RouteTimeout.
func (rt *Router) Request(ctx context.Context, msg message.ForTransfer) (*message.Result, error) {
	retryCtx, cancel := rt.withRouteTimeout(ctx, timeoutFor(msg, rt.cfg.RouteTimeout))
	defer cancel()
	began := time.Now()
	mayBeDone := false // an earlier attempt may have been executed
	for attempt := 1; ; attempt++ {
		res := rt.requestOnce(retryCtx, msg)
		switch {
		case res.Err == nil:
			return res, nil
		case mayBeDone && alreadyDeleted(msg, res.Err):
			return &message.Result{View: &record.View{}}, nil
		case !rt.mayRetry(msg, res.Err):
			return nil, rt.ExplainOutage(res.Err)
		case isRead(msg) && time.Since(began) >= recordFallbackDelay:
			return rt.fromStore(ctx, msg.TransferID(), res.Err)
		case ctx.Err() != nil:
			return nil, rt.ExplainOutage(res.Err)
		}
		pause := backoff.Delay(minBackoff, maxBackoff, attempt)
		jittered := pause/2 + time.Duration(float64(pause)*rt.cfg.Random())
		if retry.Sleep(retryCtx, jittered) != nil {
			return nil, rt.ExplainOutage(res.Err)
		}
		mayBeDone = mayBeDone || !errors.Is(res.Err, record.ErrNotHere)
		rt.cfg.Owners.Refresh()
	}
}

// timeoutFor extends the usual timeout for a request with a long list, which takes seconds to encode and store.
func timeoutFor(msg message.ForTransfer, usual time.Duration) time.Duration {
	if r, ok := msg.(*message.EntityRequest); ok && r.FullBody != nil {
		return 5 * usual
	}
	return usual
}

// withRouteTimeout returns a context that expires after timeout.
func (rt *Router) withRouteTimeout(ctx context.Context, timeout time.Duration) (context.Context, context.CancelFunc) {
	ctx, expire := context.WithCancelCause(ctx)
	timer := time.AfterFunc(timeout, panics.Guard(ctx, func() {
		// If some node has lost access to the state store, double the timeout to give other nodes time to take over its
		// shards. An idle node may not notice that its writes fail until this request reaches it.
		if r := rt.routes.Load(); r != nil && len(r.storeLost) > 0 {
			_ = retry.Sleep(ctx, timeout)
		}
		expire(context.DeadlineExceeded)
	}))
	return ctx, func() {
		timer.Stop()
		expire(nil)
	}
}

// alreadyDeleted reports whether msg is a delete request and err is a not-found error. On a retry, this means that an earlier
// attempt succeeded.
func alreadyDeleted(msg message.ForTransfer, err *errcode.Error) bool {
	switch msg := msg.(type) {
	case *message.Command:
		_, purge := msg.Event.(transfer.Purge)
		return purge && err.Code == errcode.NotFound
	case *message.EntityRequest:
		return msg.Op == message.OpDelete && (err.Code == errcode.CompletionNotFound || err.Code == errcode.GroupNotFound)
	}
	return false
}

// isRead reports whether a request is read-only.
func isRead(msg message.ForTransfer) bool {
	switch msg.(type) {
	case *message.Get, *explainRequest:
		return true
	}
	return false
}

// fromStore reads a transfer from the state store. It is the fallback when the owner does not respond.
func (rt *Router) fromStore(ctx context.Context, id string, why *errcode.Error) (*message.Result, error) {
	rec, err := rt.cfg.Records.Read(ctx, id)
	if err != nil {
		return nil, err
	}
	return &message.Result{View: rec.View(), Reasons: []string{why.Message}}, nil
}

// mayRetry reports whether a request can safely be retried after err.
func (rt *Router) mayRetry(msg message.ForTransfer, err *errcode.Error) bool {
	// The command may already have been applied. If so, repeating it would fail its ETag check or append the same
	// headers twice.
	if c, ok := msg.(*message.Command); ok && !errors.Is(err, record.ErrNotHere) {
		update, _ := c.Event.(transfer.Update)
		if c.ETag != "" || len(update.AppendHeaders) > 0 {
			return false
		}
	}
	return rt.IsTemporary(err)
}

// IsTemporary reports whether a failed request may succeed if it is retried shortly, possibly on another node.
func (rt *Router) IsTemporary(err *errcode.Error) bool {
	alone := rt.cfg.Peers == nil && rt.cfg.Siblings == nil
	if alone || rt.stopping.Load() {
		return false
	}
	return errors.Is(err, record.ErrNotHere) || err.Code == errcode.ShuttingDown
}

// requestOnce sends a request without retries.
func (rt *Router) requestOnce(ctx context.Context, msg message.ForTransfer) *message.Result {
	to, err := rt.owner(msg.TransferID())
	if err != nil {
		return &message.Result{Err: err}
	}
	if rt.cfg.Siblings != nil {
		return rt.requestAmongSiblings(ctx, to, msg)
	}
	res := rt.requestAt(ctx, to, msg)
	if res.Holder == "" || res.Holder == to.Name {
		return res
	}
	// The node that we asked knows of a newer owner, so our ownership table is stale.
	rt.cfg.Owners.Refresh()
	if holder, err := rt.Member(res.Holder); err == nil {
		return rt.requestAt(ctx, holder, msg)
	}
	return res
}

// requestAt sends a request to the given node.
func (rt *Router) requestAt(ctx context.Context, to placement.Member, msg message.ForTransfer) *message.Result {
	if to.Name != rt.cfg.Node {
		return rt.remote(ctx, to, msg)
	}
	if e, ok := msg.(*explainRequest); ok {
		return e.here(ctx, e.id)
	}
	return rt.Local(ctx, msg)
}

// Local sends a request to this node's registry, regardless of which node owns the shard.
func (rt *Router) Local(ctx context.Context, msg message.ForTransfer) *message.Result {
	res, err := message.Ask[*message.Result](ctx, rt.cfg.Registry, msg)
	if err != nil {
		return &message.Result{Err: backend.AsError(err)}
	}
	return res
}

// Get returns the current state of a transfer.
func (rt *Router) Get(ctx context.Context, id string) (*record.View, error) {
	return rt.View(ctx, &message.Get{ID: id})
}

// Command applies an event to a transfer without validating it. If etag is not empty, it must match the transfer's
// current ETag.
func (rt *Router) Command(ctx context.Context, id string, ev transfer.Event, etag string) (*record.View, error) {
	return rt.View(ctx, &message.Command{ID: id, Event: ev, ETag: etag})
}

// View is like Request but returns only the transfer.
func (rt *Router) View(ctx context.Context, msg message.ForTransfer) (*record.View, error) {
	res, err := rt.Request(ctx, msg)
	if err != nil {
		return nil, err
	}
	return res.View, nil
}

// Explain returns a transfer along with diagnostics that explain its status.
func (rt *Router) Explain(ctx context.Context, id string, here Explainer) (*message.Result, error) {
	return rt.Request(ctx, &explainRequest{id: id, here: here})
}

// An Explainer collects diagnostics for a transfer that is running on this node.
type Explainer func(ctx context.Context, id string) *message.Result

type explainRequest struct {
	id   string
	here Explainer
}

func (r *explainRequest) TransferID() string { return r.id }
