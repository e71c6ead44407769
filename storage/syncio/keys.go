package syncio

import (
	"context"
	"strings"

	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/syncs"
)

// This file handles S3 servers that change keys.

// mayBeGarbled reports whether a listed path may stand for another key. Servers that do not escape their
// listings, such as versitygw, put U+FFFD in place of the characters that XML cannot represent.
func (x *end) mayBeGarbled(path string) bool {
	return x.scheme.HasBuckets() && strings.Contains(path, "\uFFFD")
}

func errGarbled() *errcode.Error {
	return errcode.Errorf(errcode.ListName,
		"the server lists a key that it does not have, probably in place of one with a control character; rename the object")
}

// confirmKey fails an entry that has succeeded with a path such as "a//b", if the destination has stored it
// as "a/b". Servers that keep their objects in folders do that.
func (t *task) confirmKey(ctx context.Context) {
	hasEmptyName := strings.HasPrefix(t.Path, "/") || strings.Contains(t.Path, "//")
	written := t.Action == syncs.NoAction && t.Outcome >= syncs.New && t.Outcome <= syncs.Repaired
	if !hasEmptyName || !written || t.keepsSlashes.Load() {
		return
	}
	for info, err := range t.destination.listOnly(ctx, []string{t.Path}) {
		switch {
		case info.Path == t.Path:
			t.keepsSlashes.Store(true)
			return
		case info.Path == "" && !isMissing(err):
			t.Fail(errcode.Errorf(errcode.ListFailed, "the key cannot be confirmed: %s", backend.AsError(err).Message))
			return
		}
	}
	t.Fail(errcode.Errorf(errcode.PathInvalid,
		"the server has stored the object under a key without the extra slash; rename or exclude the file"))
}
