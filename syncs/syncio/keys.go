package syncio

import (
	"context"
	"strings"

	"godwit/storage/backend"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// This file handles S3 servers that store an object under a different key than the one requested.

// confirmKey fails a successful entry with a path such as "a//b" if the destination stored it as "a/b", as servers that
// keep objects in real folders do.
func (c *copier) confirmKey(ctx context.Context, e *plan.Entry) {
	hasEmptyName := strings.HasPrefix(e.Path, "/") || strings.Contains(e.Path, "//")
	written := e.Action == plan.NoAction && e.Outcome >= plan.New && e.Outcome <= plan.Repaired
	mayBeRenamed := hasEmptyName && written
	if !mayBeRenamed || c.learned.keepsSlashes.Load() {
		return
	}
	for info, err := range c.destination.ListOnly(ctx, []string{e.Path}) {
		switch {
		case info.Path == e.Path:
			c.learned.keepsSlashes.Store(true)
			return
		case info.Path == "" && !backend.IsMissing(err):
			e.Fail(errcode.Errorf(errcode.ListFailed, "cannot verify object key: %s", backend.AsError(err).Message))
			return
		}
	}
	e.Fail(errcode.Errorf(errcode.PathInvalid,
		"server dropped the extra slash from the object key; rename or exclude the file"))
}
