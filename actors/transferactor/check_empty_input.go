package transferactor

import (
	"context"

	"godwit/transfer/errcode"
)

// emptyInputCheck returns a function to call with the content's size before writing. The function returns a warning if
// empty standard input is about to replace a non-empty file, since that often means that the program producing the
// input failed. There is no warning if the user declared a size or checksum.
func (t *transferActor) emptyInputCheck() func(ctx context.Context, size int64) *errcode.Error {
	spec := &t.state.Spec
	if !spec.Outgoing.Spooled || spec.Stream || !spec.Replaces() || spec.Size >= 0 || spec.HasChecksum() {
		return func(context.Context, int64) *errcode.Error { return nil }
	}
	_, dst, err := t.cfg.Stores.Files(spec)
	return func(ctx context.Context, size int64) *errcode.Error {
		if err != nil || size != 0 {
			return nil
		}
		old, err := dst.Backend.Stat(ctx, dst.At)
		if err != nil || old.Size <= 0 {
			return nil
		}
		return errcode.Errorf(errcode.SourceEmpty, "empty input replaced a file of %d bytes; "+
			"to upload only if a command succeeds, use 'godwit put - URL -- COMMAND'", old.Size)
	}
}
