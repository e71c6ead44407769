package api

import (
	"context"
	"io"
	"time"

	"godwit/actors"
	"godwit/actors/record"
	"godwit/transfer"
	"godwit/transfer/completion"
	"godwit/transfer/content"
	"godwit/transfer/group"
	"godwit/transfer/request"
	"godwit/transfer/task"
)

// Engine is the API's interface to the system that runs transfers. Its errors are *[errcode.Error]
// or context errors. All ids and names are qualified with their namespace. A method that takes no
// id or name works in the namespace of its context.
type Engine interface {
	// NewID returns a plain (unqualified) id for a transfer that was requested without an id.
	NewID(ctx context.Context) string
	// Create creates a transfer from a normalized spec. It is idempotent by id; the bool reports
	// whether the transfer is new.
	Create(ctx context.Context, spec request.Spec, start bool) (*record.View, bool, error)
	Replace(ctx context.Context, spec request.Spec, start bool) (*record.View, error)
	// NewEnsurer returns an Ensurer for the normalized specs of one call.
	NewEnsurer(ctx context.Context, specs []*request.Spec, options actors.EnsureOptions) (*actors.Ensurer, error)
	// Command applies a user-requested event to a transfer. If etag is not empty, it must match the transfer's current
	// ETag.
	Command(ctx context.Context, id string, ev transfer.Event, etag string) (*record.View, error)
	Get(ctx context.Context, id string) (*record.View, error)
	List(ctx context.Context, q actors.Query) (actors.Page, error)
	Summary(ctx context.Context) (actors.Summary, error)
	// Inspect requests information about the source of a download.
	Inspect(ctx context.Context, spec request.Spec, known content.Validator, read int64) (actors.Inspected, error)
	// AskName returns the file name that the source server suggests, or "" if there is none.
	AskName(ctx context.Context, spec request.Spec) (string, error)
	// LockName locks a destination name while it is checked and claimed.
	LockName(destination string) (unlock func())
	// CheckName fails with name.collision if the destination of spec holds a file from a different source.
	CheckName(ctx context.Context, spec request.Spec) error
	// FindResult finds a completed transfer for spec whose result is up to date.
	FindResult(ctx context.Context, spec request.Spec, adopt bool) (actors.FoundResult, error)
	// FindIntact finds the completed download with spec's id if its result is intact. It does not contact the source.
	FindIntact(ctx context.Context, spec request.Spec) (actors.FoundResult, error)
	// CheckResult returns an id.conflict error if spec matches a completed transfer whose output is missing or has been
	// modified. If readUntil is non-zero, it is the deadline for reading the output.
	CheckResult(ctx context.Context, spec request.Spec, done *record.View, readUntil time.Time) error
	// Explain returns a transfer, together with sentences that explain why it is not running.
	Explain(ctx context.Context, id string) (*record.View, []string, error)
	// Describe returns the metadata of a download's content. It waits for the source's response.
	Describe(ctx context.Context, id string, timeout time.Duration) (actors.Content, error)
	// Read streams a transfer's content. If the content is still being written, the reader waits for more data until it
	// is complete.
	Read(ctx context.Context, id string, r actors.ReadOptions) (io.ReadCloser, error)
	// Watch follows the named transfers, or all transfers, until the watch is closed.
	Watch(ids []string) Watch
}

// Sets is the API's interface for groups and tasks. Specs must be normalized. Lists are sorted by name and start after
// the given name. Errors are like those of Engine. ChangeGroup also handles pausing, resuming and moving.
type Sets interface {
	// CreateCompletion creates a completion group, or returns the existing one with the same id and settings. The bool
	// reports whether the group is new. If spec has a webhook without a secret, the call never creates a group: it
	// returns a matching group whatever its secret, or fails with completion.not_found.
	CreateCompletion(ctx context.Context, spec completion.Spec) (actors.Completion, bool, error)
	// RecreateCompletion is like CreateCompletion, but replaces a finished group.
	RecreateCompletion(ctx context.Context, spec completion.Spec) (actors.Completion, bool, error)
	CompletionResult(ctx context.Context, id string) (actors.Completion, error)
	Completions(ctx context.Context, after string, limit int, omitHealthy bool) (page []actors.Completion, more bool, err error)
	EnableCompletion(ctx context.Context, id string) (actors.Completion, error)
	CancelCompletion(ctx context.Context, id string) (actors.Completion, error)
	AddToCompletion(ctx context.Context, id string, transfers []string) (actors.Completion, error)
	AddMember(ctx context.Context, id, transfer string) error
	RetryCompletion(ctx context.Context, id string) (actors.Completion, error)
	DeleteCompletion(ctx context.Context, id string, force bool) error

	CreateGroup(ctx context.Context, spec group.Spec) (actors.Group, bool, error)
	Group(ctx context.Context, name string) (actors.Group, error)
	Groups(ctx context.Context, after string, limit int) (page []actors.Group, more bool, err error)
	ChangeGroup(ctx context.Context, name string, change group.Change, etag string) (actors.Group, error)
	DeleteGroup(ctx context.Context, name string) error

	Task(ctx context.Context, id string) (actors.Task, error)
	Tasks(ctx context.Context, after string, limit int, omitHealthy bool) (page []actors.Task, more bool, err error)
	RedeliverTask(ctx context.Context, id string) (actors.Task, error)
	// UpdateTask applies the changes in spec to the webhook of a task.
	UpdateTask(ctx context.Context, id string, spec task.Spec) (actors.Task, error)
	CancelTask(ctx context.Context, id string) (actors.Task, error)
	DeleteTask(ctx context.Context, id string) error
}

// Watch delivers the latest state of transfers as it changes.
type Watch interface {
	// SkipQueued allows the watch to omit the initial state of queued transfers that have never started.
	SkipQueued()
	// Next waits for a change. It returns io.EOF when all named transfers are terminal.
	Next(ctx context.Context) (*record.View, error)
	// Poll is like Next, but returns nil instead of waiting.
	Poll() *record.View
	Close()
}
