package warmactor

import (
	"context"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/copying/children"
	"godwit/actors/internal/requests/groups"
	"godwit/actors/internal/requests/inspect"
	"godwit/transfer/completion"
	"godwit/transfer/content"
	"godwit/transfer/current"
	"godwit/transfer/request"
)

// Config is the configuration shared by a node's warm sets.
type Config struct {
	*entity.Config
	Cluster entity.Requester
	// Transfers runs the downloads.
	Transfers *children.Transfers
	Node      Node
}

// Node provides the node services that a warm set needs: a completion group for each run, and access to sources and
// results.
type Node interface {
	RecreateCompletion(ctx context.Context, spec completion.Spec) (groups.Completion, bool, error)
	EnableCompletion(ctx context.Context, id string) (groups.Completion, error)
	DeleteCompletion(ctx context.Context, id string) error
	// Inspect describes a download's source, and returns up to read bytes of it.
	Inspect(ctx context.Context, spec request.Spec, known content.Validator, read int64) (inspect.Inspected, error)
	// IsCurrent reports whether a download's destination matches its source. The returned source is nil if the source
	// was not queried.
	IsCurrent(ctx context.Context, spec request.Spec, remembered *current.Remembered) (bool, *current.Source, error)
	// RemoveResult deletes a download's destination file.
	RemoveResult(ctx context.Context, spec *request.Spec) error
}
