package filemove

import (
	"context"
	"time"

	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// Wait up to half a second for a writer to close the file.
const (
	closeChecks   = 10
	closeInterval = 50 * time.Millisecond
)

// IsOpen reports whether a file is known to be open for writing. This can be detected only on local file systems.
func IsOpen(ctx context.Context, f File) bool {
	local, ok := f.Backend.(backend.FileSystem)
	if !ok {
		return false
	}
	for range closeChecks {
		if !local.HasWriter(ctx, f.At) {
			return false
		}
		if retry.Sleep(ctx, closeInterval) != nil {
			return true
		}
	}
	return true
}

// unlessOpen wraps dispose so that it fails if the file is open for writing.
func unlessOpen(dispose disposal) disposal {
	return func(ctx context.Context, f File, now *content.Version) error {
		if !f.At.Scheme().IsLocal() {
			return dispose(ctx, f, now)
		}
		// A program such as a logger may have the source open between two writes, so that it currently equals its copy.
		// If the file were removed, later writes would go to an unlinked file and be lost. See
		// TestFileThatIsOpenedAfterItsCopyStays.
		if IsOpen(ctx, f) {
			return errOpen()
		}
		// A writer may have written and closed the file while IsOpen was waiting for it.
		if err := f.checkUnchanged(ctx, now); err != nil {
			return err
		}
		return dispose(ctx, f, now)
	}
}

func errOpen() error {
	return errcode.Errorf(errcode.SourceChanged, "source is open for writing in another program; move it after that program closes it")
}
