package recordlog

import (
	"context"
	"math"
	"os"
	"path/filepath"

	"godwit/storage"
	"godwit/storage/disk"
)

// peekStep is the number of bytes that PeekKeys reads between checks for cancellation.
const peekStep = 4 << 20

// PeekKeys returns the keys of the log in the folder root, in order. It takes no lock, and creates
// and changes no file. The result is only a hint: it ignores damage, and includes writes that are
// not synced yet. All errors are of type *[storage.Error].
func PeekKeys(ctx context.Context, root string) ([]string, error) {
	v, err := openView(filepath.Join(root, logName), os.O_RDONLY)
	if err != nil {
		return nil, disk.Error("list", root, storage.ErrUnavailable, err)
	}
	defer v.release()
	for end := int64(0); end < v.info.Size(); {
		end = min(end+peekStep, v.info.Size())
		if err = ctx.Err(); err == nil {
			err = v.advance(end, 0)
		}
		if err != nil {
			return nil, disk.Error("list", root, storage.ErrUnavailable, err)
		}
	}
	return v.keys.list("", "", math.MaxInt), nil
}
