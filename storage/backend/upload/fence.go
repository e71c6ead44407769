package upload

import (
	"context"

	"godwit/storage"
	"godwit/transfer/errcode"
)

// MayChange returns a temporary error unless the precondition in ctx holds; see [storage.WithPrecondition]. File
// servers cannot reject writes from a node that no longer owns the transfer, so backends call MayChange just before
// each command that writes, replaces or removes a file.
func MayChange(ctx context.Context) *errcode.Error {
	if err := storage.CheckPrecondition(ctx); err != nil {
		return &errcode.Error{Code: errcode.StoreUnavailable, Message: err.Error(), Err: err}
	}
	return nil
}
