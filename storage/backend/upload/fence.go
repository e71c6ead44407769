package upload

import (
	"context"

	"godwit/storage"
	"godwit/transfer/errcode"
)

// MayChange returns a temporary error unless the precondition in ctx holds; see [storage.WithPrecondition]. Servers
// provide no fencing against a stale owner, so a backend calls MayChange just before each command that writes, replaces
// or removes a file.
func MayChange(ctx context.Context) *errcode.Error {
	if err := storage.CheckPrecondition(ctx); err != nil {
		return &errcode.Error{Code: errcode.StoreUnavailable, Message: err.Error(), Err: err}
	}
	return nil
}
