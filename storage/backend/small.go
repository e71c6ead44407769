package backend

import "context"

// SmallFile is the size up to which a file is small enough for [WithSmallFile].
const SmallFile = 256 << 10

type smallFileKey struct{}

// WithSmallFile returns the context for the work on one of many small files. Its requests may share a
// connection with those of other files. The size is the one in a listing: it is a hint, and no result
// depends on it.
func WithSmallFile(ctx context.Context, size int64) context.Context {
	return context.WithValue(ctx, smallFileKey{}, size)
}

// SmallFileSize returns the size that [WithSmallFile] has put into a context.
func SmallFileSize(ctx context.Context) (size int64, ok bool) {
	size, ok = ctx.Value(smallFileKey{}).(int64)
	return size, ok && 0 <= size && size <= SmallFile
}

type unsharedKey struct{}

// OnUnshared returns a context in which [NoteUnshared] calls note, possibly from several goroutines.
func OnUnshared(ctx context.Context, note func(stated bool)) context.Context {
	return context.WithValue(ctx, unsharedKey{}, note)
}

// NoteUnshared reports that small files cannot share a connection, because their server may be a mailbox.
// With stated, the user has said so.
func NoteUnshared(ctx context.Context, stated bool) {
	if note, ok := ctx.Value(unsharedKey{}).(func(bool)); ok {
		note(stated)
	}
}
