// Package children creates, watches, cancels and removes the child transfers of sync batches and warm sets. Child
// transfers may run on any node.
//
// A parent saves a transfer's ID in its own record before creating the transfer. All methods therefore accept IDs of
// transfers that do not exist, and are safe to retry after a crash.
package children

import (
	"context"
	"log/slog"

	"godwit/actors/internal/requests/watch"
	"godwit/actors/record"
	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// parallel is the maximum number of concurrent transfer requests per call.
const parallel = 32

// Engine gives access to the transfers of all nodes.
type Engine interface {
	// Start creates and starts a transfer, ignoring the quota on waiting transfers. If replace is set, an existing
	// transfer that is not running gets the new spec.
	Start(ctx context.Context, spec request.Spec, replace bool) (view *record.View, created bool, err error)
	Get(ctx context.Context, id string) (*record.View, error)
	Command(ctx context.Context, id string, ev transfer.Event, etag string) (*record.View, error)
	Watch(ids []string) *watch.Watch
	// WithPrefix returns the transfer IDs that start with prefix.
	WithPrefix(ctx context.Context, prefix string) ([]string, error)
}

// Transfers manages child transfers. It is safe for concurrent use.
type Transfers struct {
	Engine Engine
	Logger *slog.Logger
	Random func() float64
}

// Repeat retries a cluster-internal request until it succeeds, is rejected, or ctx is done.
func (t *Transfers) Repeat(ctx context.Context, do func() error) error {
	policy := retry.Soon(retry.Forever, isTransient, t.Random)
	return retry.Do(ctx, policy, func() error { return record.AsOutage(do()) })
}

func isTransient(err error) bool {
	return err != nil && backend.AsError(record.AsOutage(err)).Code.Class() == errcode.Transient
}
