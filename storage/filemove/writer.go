package filemove

import (
	"context"
	"time"

	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// A writer gets half a second to close its file.
const (
	closeChecks   = 10
	closeInterval = 50 * time.Millisecond
)

// IsOpen reports whether a program is known to keep a file open for writing. Only local file systems can
// tell.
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

// unlessOpen returns a disposal that keeps a file which is being written.
func unlessOpen(dispose disposal) disposal {
	return func(ctx context.Context, f File, now *content.Version) error {
		if !f.At.Scheme().IsLocal() {
			return dispose(ctx, f, now)
		}
		// A program such as a logger has the source open, and is between two writes. The file equals its copy
		// at this moment. If it were removed, the program would continue to write to a file without a name,
		// and that data would be lost. So the source is kept. TestFileThatIsOpenedAfterItsCopyStays shows
		// this.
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
