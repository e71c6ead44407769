package actors

import (
	"context"
	"io"
	"time"

	"godwit/actors/internal/requests/watch"
	"godwit/actors/record"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// NewID returns an unqualified ID for a new transfer in ctx's namespace. In a cluster, the ID hashes to a shard on the
// node with the most free capacity.
func (s *System) NewID(ctx context.Context) string { return s.balancer.NewID(ctx) }

// Create creates a transfer and, if start is set, starts it. The spec must come from request.Normalize. If a transfer
// with the same ID and spec exists, Create returns that transfer and created is false.
func (s *System) Create(ctx context.Context, spec request.Spec, start bool) (_ *record.View, created bool, _ error) {
	return s.intake.Create(ctx, spec, start)
}

// Replace is like Create, but an existing transfer that is not running adopts the new spec.
func (s *System) Replace(ctx context.Context, spec request.Spec, start bool) (*record.View, error) {
	return s.intake.Replace(ctx, spec, start)
}

// NewEnsurer returns an Ensurer for the requests of one call. See [intake.Intake.NewEnsurer].
func (s *System) NewEnsurer(ctx context.Context, specs []*request.Spec, options EnsureOptions) (*Ensurer, error) {
	return s.intake.NewEnsurer(ctx, specs, options)
}

// AskName returns the file name that the source server suggests, or "" if there is none.
func (s *System) AskName(ctx context.Context, spec request.Spec) (string, error) {
	return s.intake.AskName(ctx, spec)
}

// LockName locks a destination while it is being checked and claimed.
func (s *System) LockName(destination string) (unlock func()) { return s.intake.LockName(destination) }

// CheckName fails with name.collision if spec's destination belongs to a different source.
func (s *System) CheckName(ctx context.Context, spec request.Spec) error {
	return s.intake.CheckName(ctx, spec)
}

// FindResult finds a completed transfer whose result matches what spec would copy now. See [intake.Intake.FindResult].
func (s *System) FindResult(ctx context.Context, spec request.Spec, adopt bool) (FoundResult, error) {
	return s.intake.FindResult(ctx, spec, adopt)
}

// FindIntact is like FindResult, but does not contact the source. See [intake.Intake.FindIntact].
func (s *System) FindIntact(ctx context.Context, spec request.Spec) (FoundResult, error) {
	return s.intake.FindIntact(ctx, spec)
}

// CheckResult fails with id.conflict if a completed transfer's result is missing or modified. See
// [inspect.Inspector.CheckResult].
func (s *System) CheckResult(ctx context.Context, spec request.Spec, done *record.View, readUntil time.Time) error {
	spec.Site = done.State.Spec.Site
	return s.inspector.CheckResult(ctx, &spec, &done.State, readUntil)
}

// Spool stores content for an upload, and returns its URL and its length in bytes. If a transfer
// has this URL as its source and is marked as spooled, the content is removed when the transfer
// completes, is canceled or is deleted. See [spool.Spool.Keep].
func (s *System) Spool(ctx context.Context, r io.Reader) (url string, size int64, err error) {
	return s.spool.Keep(ctx, r)
}

// AddPipe appends the rest of an input stream to spooled content. See [spool.Spool.AddPipe].
func (s *System) AddPipe(start string, rest io.Reader, interrupt func()) (remove func(), err error) {
	return s.spool.AddPipe(start, rest, interrupt)
}

// NewSpoolURL returns the source URL for a new stream. See [spool.Spool.NewURL].
func (s *System) NewSpoolURL(ctx context.Context) (string, *errcode.Error) {
	return s.spool.NewURL(ctx)
}

// Supply stores the content of a stream and starts its transfer. See [intake.Intake.Supply].
func (s *System) Supply(ctx context.Context, id string, r io.Reader, size int64) (*record.View, error) {
	return s.intake.Supply(ctx, id, r, size)
}

// Command applies a command event. If etag is set, the command is rejected unless etag is the
// transfer's current ETag.
func (s *System) Command(ctx context.Context, id string, ev transfer.Event, etag string) (*record.View, error) {
	return s.intake.Command(ctx, id, ev, etag)
}

// Get returns a transfer's current state.
func (s *System) Get(ctx context.Context, id string) (*record.View, error) {
	return s.router.Get(ctx, id)
}

// Explain returns the reasons why a transfer is not running, most important first. For a running transfer, it returns
// the speed and the limiting factor.
func (s *System) Explain(ctx context.Context, id string) (*record.View, []string, error) {
	return s.explainer.Explain(ctx, id)
}

// List returns transfers from all nodes, in the order that q specifies. q.Limit must be at least 1.
func (s *System) List(ctx context.Context, q Query) (Page, error) { return s.lists.List(ctx, q) }

// Summary returns cluster-wide statistics for ctx's namespace.
func (s *System) Summary(ctx context.Context) (Summary, error) { return s.lists.Summary(ctx) }

// Inspect describes a download's source. known is the validator for the caller's copy, and read is the number of
// content bytes to return.
func (s *System) Inspect(ctx context.Context, spec request.Spec, known content.Validator, read int64) (Inspected, error) {
	return s.inspector.Inspect(ctx, spec, known, read)
}

// Watch watches the given transfers indefinitely, or all transfers if ids is empty. The caller must close the Watch.
func (s *System) Watch(ids []string) *watch.Watch { return s.hub.Watch(ids) }

// Read streams a transfer's result; see [watch.Hub.Read].
func (s *System) Read(ctx context.Context, id string, r watch.ReadOptions) (io.ReadCloser, error) {
	return s.hub.Read(ctx, id, r)
}

// Describe describes a download's content; see [watch.Hub.Describe].
func (s *System) Describe(ctx context.Context, id string, pausedTimeout time.Duration) (watch.Content, error) {
	return s.hub.Describe(ctx, id, pausedTimeout)
}
