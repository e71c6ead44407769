package backend

import "context"

// SmallFile is the maximum size in bytes of a file for [WithSmallFile].
const SmallFile = 256 << 10

type smallFileKey struct{}

// WithSmallFile returns a context for transferring one of many small files, whose requests may share a connection with
// those for other files. The size comes from a listing. It is only a hint and does not affect correctness.
func WithSmallFile(ctx context.Context, size int64) context.Context {
	return context.WithValue(ctx, smallFileKey{}, size)
}

// SmallFileSize returns the size stored in ctx by [WithSmallFile].
func SmallFileSize(ctx context.Context) (size int64, ok bool) {
	size, ok = ctx.Value(smallFileKey{}).(int64)
	return size, ok && 0 <= size && size <= SmallFile
}

type unsharedKey struct{}

// OnUnshared returns a context in which [NoteUnshared] calls note, possibly from several goroutines.
func OnUnshared(ctx context.Context, note func(stated bool)) context.Context {
	return context.WithValue(ctx, unsharedKey{}, note)
}

// NoteUnshared reports that small files cannot share a connection, because the server may delete files on read. stated
// is true if the user configured the server as such.
func NoteUnshared(ctx context.Context, stated bool) {
	if note, ok := ctx.Value(unsharedKey{}).(func(bool)); ok {
		note(stated)
	}
}
