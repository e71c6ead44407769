package backend

import (
	"context"
	"sync"
)

type dotFilesKey struct{}

// WatchDotFiles lets a caller find out that a listing is incomplete because the server is known to omit dotfiles. A
// listing that uses the returned context calls hidden in that case: at most once, before it finishes, and possibly from
// another goroutine.
func WatchDotFiles(ctx context.Context, hidden func()) context.Context {
	return context.WithValue(ctx, dotFilesKey{}, sync.OnceFunc(hidden))
}

// ReportDotFiles calls the function that was passed to [WatchDotFiles], if any.
func ReportDotFiles(ctx context.Context) {
	if hidden, ok := ctx.Value(dotFilesKey{}).(func()); ok {
		hidden()
	}
}
