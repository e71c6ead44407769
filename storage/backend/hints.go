package backend

import "context"

// SmallFile is the maximum size in bytes of a file that [WithSmallFile] treats as small.
const SmallFile = 256 << 10

// hints help a client choose connections for all calls that serve one file or listing. They travel in the context because
// they pass through code that is the same for all backends, and through redirects to another one.
type hints struct {
	// size is valid if isSmall is set.
	size       int64
	isSmall    bool
	isPrefetch bool
	// noteUnshared may be nil.
	noteUnshared func(stated bool)
}

type hintsKey struct{}

func hintsOf(ctx context.Context) hints {
	if h, ok := ctx.Value(hintsKey{}).(*hints); ok {
		return *h
	}
	return hints{}
}

// withHints returns a context with a changed copy of ctx's hints.
func withHints(ctx context.Context, change func(*hints)) context.Context {
	h := hintsOf(ctx)
	change(&h)
	return context.WithValue(ctx, hintsKey{}, &h)
}

// WithSmallFile returns a context for transferring one of many small files, which allows its requests to share a
// connection with other files. The size, which comes from a listing, is only a hint and does not affect correctness.
func WithSmallFile(ctx context.Context, size int64) context.Context {
	return withHints(ctx, func(h *hints) {
		h.size = size
		h.isSmall = 0 <= size && size <= SmallFile
	})
}

// SmallFileSize returns the size stored in ctx by [WithSmallFile].
func SmallFileSize(ctx context.Context) (size int64, ok bool) {
	h := hintsOf(ctx)
	return h.size, h.isSmall
}

// OnUnshared returns a context carrying a callback for [NoteUnshared]. The callback may be called from multiple
// goroutines.
func OnUnshared(ctx context.Context, note func(stated bool)) context.Context {
	return withHints(ctx, func(h *hints) { h.noteUnshared = note })
}

// NoteUnshared notifies the callback in ctx that small files cannot share a connection, because the server may delete
// files once they are read. stated is true if the user explicitly configured that behavior.
func NoteUnshared(ctx context.Context, stated bool) {
	if note := hintsOf(ctx).noteUnshared; note != nil {
		note(stated)
	}
}

// ForPrefetch returns a context for reading folders before a listing reaches them. A failed prefetch is retried later.
func ForPrefetch(ctx context.Context) context.Context {
	return withHints(ctx, func(h *hints) { h.isPrefetch = true })
}

// IsPrefetch reports whether ctx comes from [ForPrefetch].
func IsPrefetch(ctx context.Context) bool { return hintsOf(ctx).isPrefetch }
