package file

import (
	"context"
	"errors"
	"syscall"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/place"
)

// Mounts knows whether the roots are the folders that they should be. Its errors are *storage.Error.
type Mounts interface {
	// Check returns ErrUnavailable if the root of a path is lost or frozen or, for a write, has become read-only.
	Check(path string, write bool) error
	// Await is like Check, but may wait for the end of the fault.
	Await(ctx context.Context, path string, write bool) error
	// HoldsRoot reports whether a root with a marker is in or below a folder.
	HoldsRoot(folder string) bool
}

// HoldsRoot is [Mounts.HoldsRoot], or false without [Config.Mounts].
func (o *Backend) HoldsRoot(folder string) bool { return o.mounts != nil && o.mounts.HoldsRoot(folder) }

// permit waits for the root of a URL, checks its disk, and then asks the guard.
func (o *Backend) permit(ctx context.Context, use backend.Access, url string) (context.Context, error) {
	if o.mounts == nil && o.disk.MountPoint == "" {
		return o.guard.Permit(ctx, use, url)
	}
	name := place.NameInStore(url)
	if o.mounts != nil {
		if err := o.mounts.Await(ctx, name, use != backend.Read); err != nil {
			return ctx, backend.StoreError(err)
		}
	}
	if err := o.checkDisk(name); err != nil {
		return ctx, backend.StoreError(err)
	}
	permitted, err := o.guard.Permit(ctx, use, url)
	if err != nil || use == backend.Read {
		return permitted, err
	}
	return storage.WithPrecondition(permitted, func() error {
		// The mount may have been lost before the folder was opened. That folder stays the wrong one when
		// the mount returns, so this check must not wait.
		if err := o.checkMount(name, false); err != nil {
			return err
		}
		// A call that has hung in a frozen mount may have lost its shard, although the node has its lease.
		if err := permitted.Err(); err != nil {
			return err
		}
		return storage.CheckPrecondition(permitted)
	}), nil
}

// checkMount returns an error if the disk or the root of a name cannot be used.
func (o *Backend) checkMount(name string, write bool) error {
	if err := o.checkDisk(name); err != nil || o.mounts == nil {
		return err
	}
	return o.mounts.Check(name, write)
}

// blameRoot replaces an error with the fault of the root or the disk that may have caused it. Otherwise a mount that is lost
// during a call would look like a missing file, and a disk that becomes read-only would fail the work.
func (o *Backend) blameRoot(name string, err error) error {
	switch storage.KindOf(err) {
	case storage.ErrNotFound, storage.ErrDenied, backend.ErrNoUpload:
		if fault := o.checkMount(name, errors.Is(err, syscall.EROFS)); fault != nil {
			return fault
		}
	}
	return err
}

// convert is deferred by the methods for their result; see [backend.Convert].
func (o *Backend) convert(name string, err *error) {
	*err = o.blameRoot(name, *err)
	backend.Convert(err)
}
