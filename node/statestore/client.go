package statestore

import (
	"context"
	"io"
	"sync/atomic"
	"time"

	"godwit/internal/retry"
	"godwit/storage"
	"godwit/storage/state/probe"
	"godwit/storage/state/recordlog"
)

// Retry settings for a single request. Callers that cannot give up add their own retries, with longer delays.
const (
	maxAttempts  = 6
	firstBackoff = 50 * time.Millisecond
	maxBackoff   = time.Second
	// maxLeaseBackoff is short, because a lease must be renewed within seconds.
	maxLeaseBackoff = 100 * time.Millisecond
)

// Client is a node's connection to a remote state store. It limits concurrent requests to what the store can handle,
// sends them in order of [storage.Priority], and retries temporary failures. A write with an unknown outcome is never
// retried; the caller must use [storage.Settle].
type Client struct {
	store    storage.RecordStore
	slots    limiter
	suspects suspects

	lastFailure atomic.Pointer[failure]
}

var (
	_ storage.RecordStore = (*Client)(nil)
	_ probe.ClockSkewer   = (*Client)(nil)
)

// NewClient returns a client for a store. All of a node's requests should go through one client.
func NewClient(store storage.RecordStore) *Client {
	return &Client{store: store, slots: limiter{limit: maxConcurrency}, suspects: suspects{byKey: map[string]evidence{}}}
}

// WithClient wraps a remote store in a Client. A local store is returned unchanged.
func WithClient(store storage.RecordStore) storage.RecordStore {
	if _, local := store.(*recordlog.Log); local {
		return store
	}
	return NewClient(store)
}

// Close closes the store, if it implements [io.Closer].
func (c *Client) Close() error {
	if closer, ok := c.store.(io.Closer); ok {
		return closer.Close()
	}
	return nil
}

// Congested reports whether requests recently had to wait because the store is throttling.
func (c *Client) Congested() bool { return c.slots.congested() }

// send sends a request, and retries it until it succeeds, fails permanently, or runs out of attempts. The request keeps
// its slot between attempts, which further slows the node down while the store is throttling.
func send[R any](ctx context.Context, c *Client, op, key string, request func() (R, error)) (result R, err error) {
	priority := storage.PriorityOf(ctx)
	round := 0
	longest := maxLeaseBackoff
	if priority != storage.PriorityLease {
		if round, err = c.slots.acquire(ctx, priority); err != nil {
			return result, &storage.Error{Op: op, Name: key, Kind: storage.ErrUnavailable, Err: err}
		}
		defer c.slots.release()
		longest = maxBackoff
	}
	var withheld error
	policy := retry.Policy{
		Retries:          maxAttempts - 1,
		Retryable:        func(err error) bool { return withheld == nil && storage.KindOf(err) == storage.ErrUnavailable },
		Backoff:          retry.Jitter(firstBackoff, longest),
		IgnoreRetryAfter: true,
	}
	return retry.Get(ctx, policy, func() (result R, err error) {
		if withheld = storage.CheckPrecondition(ctx); withheld != nil {
			return result, &storage.Error{Op: op, Name: key, Kind: storage.ErrUnavailable, Err: withheld}
		}
		result, err = request()
		c.noteFailure(ctx, err)
		kind := storage.KindOf(err)
		if priority != storage.PriorityLease && ctx.Err() == nil {
			round = c.slots.observe(round, kind == storage.ErrUnavailable || kind == storage.ErrUnknown)
		}
		return result, err
	})
}

// Create implements [storage.RecordStore].
func (c *Client) Create(ctx context.Context, key string, body []byte) (storage.Version, error) {
	return send(ctx, c, "create", key, func() (storage.Version, error) { return c.store.Create(ctx, key, body) })
}

// CompareAndSwap implements [storage.RecordStore].
func (c *Client) CompareAndSwap(ctx context.Context, key string, body []byte, old storage.Version) (storage.Version, error) {
	return send(ctx, c, "swap", key, func() (storage.Version, error) { return c.store.CompareAndSwap(ctx, key, body, old) })
}

// Get implements [storage.RecordStore]. Its error wraps record.ErrUnserved if the store consistently fails for this
// record while it serves others.
func (c *Client) Get(ctx context.Context, key string) (storage.Record, error) {
	if !c.suspects.has(key) {
		rec, err := send(ctx, c, "get", key, func() (storage.Record, error) { return c.store.Get(ctx, key) })
		if refusalIn(err) == nil || !maySetAside(key) {
			return rec, err
		}
	}
	return c.examine(ctx, key)
}

// List implements [storage.RecordStore].
func (c *Client) List(ctx context.Context, prefix, startAfter string, limit int) ([]string, error) {
	return send(ctx, c, "list", prefix, func() ([]string, error) { return c.store.List(ctx, prefix, startAfter, limit) })
}

// ListVersions implements [storage.RecordStore].
func (c *Client) ListVersions(ctx context.Context, prefix, startAfter string, limit int) ([]storage.Listed, error) {
	return send(ctx, c, "list", prefix, func() ([]storage.Listed, error) { return c.store.ListVersions(ctx, prefix, startAfter, limit) })
}

// Delete implements [storage.RecordStore].
func (c *Client) Delete(ctx context.Context, key string, old storage.Version) error {
	_, err := send(ctx, c, "delete", key, func() (struct{}, error) { return struct{}{}, c.store.Delete(ctx, key, old) })
	return err
}

// ClockSkew implements [probe.ClockSkewer]. It fails with ErrUnsupported if the store does not implement it.
func (c *Client) ClockSkew(ctx context.Context) (time.Duration, error) {
	const op = "clock skew"
	clock, ok := c.store.(probe.ClockSkewer)
	if !ok {
		return 0, &storage.Error{Op: op, Kind: storage.ErrUnsupported}
	}
	return send(ctx, c, op, "", func() (time.Duration, error) { return clock.ClockSkew(ctx) })
}
