// Package filecopy copies one file in one step, for transfers and for syncs.
package filecopy

import "context"

// Memory lends the buffers that hold small files. Its methods are those of
// [godwit/storage/backend.BufferPool].
type Memory interface {
	Get(ctx context.Context, n int) ([]byte, error)
	Put(buffer []byte)
}
