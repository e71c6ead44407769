package backend

import "context"

// SmallFile is the maximum size in bytes of a file that [WithSmallFile] treats as small.
const SmallFile = 256 << 10

type smallFileKey struct{}

// WithSmallFile returns a context for transferring one of many small files, which allows its requests to share a
// connection with other files. The size, which comes from a listing, is only a hint and does not affect correctness.
func WithSmallFile(ctx context.Context, size int64) context.Context {
	return context.WithValue(ctx, smallFileKey{}, size)
}

// SmallFileSize returns the size stored in ctx by [WithSmallFile].
func SmallFileSize(ctx context.Context) (size int64, ok bool) {
	size, ok = ctx.Value(smallFileKey{}).(int64)
	return size, ok && 0 <= size && size <= SmallFile
}

type unsharedKey struct{}

// OnUnshared returns a context carrying a callback for [NoteUnshared]. The callback may be called from multiple
// goroutines.
func OnUnshared(ctx context.Context, note func(stated bool)) context.Context {
	return context.WithValue(ctx, unsharedKey{}, note)
}

// NoteUnshared notifies the callback in ctx that small files cannot share a connection, because the server may delete
// files once they are read. stated is true if the user explicitly configured that behavior.
func NoteUnshared(ctx context.Context, stated bool) {
	if note, ok := ctx.Value(unsharedKey{}).(func(bool)); ok {
		note(stated)
	}
}
