package backend

import (
	"context"
	"time"
)

// Pending is an upload that was started, but neither published nor aborted.
type Pending struct {
	// Upload is the handle to pass to Abort. If the store truncated the object's name, Upload.Name is only a prefix of
	// it.
	Upload Upload
	// Names lists the possible names of the destination object; see [PendingLister].
	Names []string
	// Changed is the time of the last change, by the store's clock.
	Changed time.Time
	// Size is the number of bytes uploaded so far, if the store reports it.
	Size int64
}

// Published describes a published object in a folder.
type Published struct {
	Name    string
	Changed time.Time
	Size    int64
}

// PendingLister lists unfinished uploads and published objects. The place argument of its methods is a folder:
// "bucket/", "bucket/prefix/" or an absolute path. ListPending is recursive; ListPublished is not.
//
// It is used by the state store check, which opens its own backends, so these methods do not consult a guard and return
// errors of type *storage.Error.
type PendingLister interface {
	PartWriter
	// Clock returns the store's current time.
	Clock(ctx context.Context, place string) (time.Time, error)
	// ListPending calls visit for each unfinished upload in the given folder or its subfolders.
	ListPending(ctx context.Context, place string, visit func(Pending) error) error
	// LastModified returns when an upload or one of its parts was last changed. It returns
	// ErrNoUpload if the upload is gone.
	LastModified(ctx context.Context, up Upload) (time.Time, error)
	// ListPublished calls visit for each object in the given folder, excluding subfolders.
	ListPublished(ctx context.Context, place string, visit func(Published) error) error
}
