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
