package transferactor

import (
	"context"

	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// emptyInputCheck returns a function to call with the content's size before writing. The function fails with
// source.empty if an empty stream would replace a file that has content, since the program that wrote the stream
// probably failed. A declared size or checksum shows that the empty content is intended.
func (t *transferActor) emptyInputCheck() func(ctx context.Context, size int64) error {
	spec := &t.state.Spec
	undeclared := spec.Outgoing.Spooled && !spec.Stream && spec.Size < 0 && !spec.HasChecksum()
	if !undeclared || spec.IfExists == request.IfExistsSkip {
		return func(context.Context, int64) error { return nil }
	}
	at, replaces := t.writtenFile()
	store, err := t.cfg.Stores.Destination(spec)
	return func(ctx context.Context, size int64) error {
		if err != nil || !replaces || size != 0 {
			return nil //nolint:nilerr // the write reports it
		}
		switch old, err := store.Stat(ctx, at); {
		case backend.IsTransient(err):
			return err
		case err != nil, old.Dir, old.Size == 0: // a write-only login cannot tell a new name from an existing one
			return nil
		}
		return errcode.Errorf(errcode.SourceEmpty, "not overwritten: the input is empty, but the existing file is not; "+
			"check the program that wrote the input, or redirect from /dev/null to empty the file")
	}
}
