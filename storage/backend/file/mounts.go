package file

import (
	"context"
	"errors"
	"syscall"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/place"
)

// Mounts checks that the file roots are still the expected folders. Its errors are of type *storage.Error.
type Mounts interface {
	// Check returns ErrUnavailable if the root containing path is missing or unresponsive or, for a write, has become
	// read-only.
	Check(path string, write bool) error
	// Await is like Check, but may wait for the root to recover.
	Await(ctx context.Context, path string, write bool) error
	// HoldsRoot reports whether folder is or contains a root with a marker file.
	HoldsRoot(folder string) bool
}

// HoldsRoot calls [Mounts.HoldsRoot]. It returns false if [Config.Mounts] is nil.
func (o *Backend) HoldsRoot(folder string) bool { return o.mounts != nil && o.mounts.HoldsRoot(folder) }

// permit waits until the URL's root is available, checks its disk, and then checks the guard.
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
		// Check the mount again without waiting for it. If it disappeared before the folder was opened, the open handle
		// refers to the wrong folder, and a remount would not fix that.
		if err := o.checkMount(name, false); err != nil {
			return err
		}
		// While the call was blocked on an unresponsive mount, the transfer's shard may have moved to another node,
		// even though this node still holds its lease.
		if err := permitted.Err(); err != nil {
			return err
		}
		return storage.CheckPrecondition(permitted)
	}), nil
}

// checkMount returns an error if the disk or root containing name is unusable.
func (o *Backend) checkMount(name string, write bool) error {
	if err := o.checkDisk(name); err != nil || o.mounts == nil {
		return err
	}
	return o.mounts.Check(name, write)
}

// blameRoot replaces err with the root or disk failure that may have caused it, if any. Otherwise a mount that
// disappears during a call would look like a missing file, and a disk that becomes read-only would fail the job.
func (o *Backend) blameRoot(name string, err error) error {
	switch storage.KindOf(err) {
	case storage.ErrNotFound, storage.ErrDenied, backend.ErrNoUpload:
		if fault := o.checkMount(name, errors.Is(err, syscall.EROFS)); fault != nil {
			return fault
		}
	}
	return err
}

// convert applies blameRoot and [backend.Convert] to *err. Methods defer it on their error result.
func (o *Backend) convert(name string, err *error) {
	*err = o.blameRoot(name, *err)
	backend.Convert(err)
}
