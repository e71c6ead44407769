package backend

import (
	"context"
	"time"
)

// Pending is an upload that was begun, and neither published nor aborted.
type Pending struct {
	// Upload is the argument for Abort. If the store has truncated the object's name, Upload.Name
	// is only a prefix of that name.
	Upload Upload
	// Names lists the objects that the upload may become; see [PendingLister].
	Names []string
	// Changed is the time of the last change, by the store's clock.
	Changed time.Time
	// Size is the number of bytes stored, as far as the store reports it.
	Size int64
}

// Published is an object that is stored directly in a folder.
type Published struct {
	Name    string
	Changed time.Time
	Size    int64
}

// PendingLister lists unfinished uploads and published objects. The argument place of its methods
// names a folder: "bucket/", "bucket/prefix/" or an absolute path. ListPending is recursive,
// ListPublished is not. It serves the check of the state store, which opens its backends itself, so
// its own methods ask no guard and return a *storage.Error.
type PendingLister interface {
	PartWriter
	// Clock is the store's time.
	Clock(ctx context.Context, place string) (time.Time, error)
	// ListPending calls visit for the uploads whose objects are below a place.
	ListPending(ctx context.Context, place string, visit func(Pending) error) error
	// LastModified returns when an upload or one of its parts was last changed. It returns
	// ErrNoUpload if the upload is gone.
	LastModified(ctx context.Context, up Upload) (time.Time, error)
	// ListPublished calls visit for the objects that are directly in a place.
	ListPublished(ctx context.Context, place string, visit func(Published) error) error
}
