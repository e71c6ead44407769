package transferactor

import (
	"context"

	"godwit/transfer/errcode"
)

// emptyInputCheck returns a function that is called with the size of the content before it is written. The function
// returns a warning if empty standard input is about to replace a file that is not empty, and otherwise nil. A program
// that fails before it prints anything looks like that, unless a declared size or checksum confirms the input.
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
