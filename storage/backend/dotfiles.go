package backend

import (
	"context"
	"sync"
)

type dotFilesKey struct{}

// WatchDotFiles returns a context that makes listings call hidden if the server is known to omit dotfiles. The function
// is called at most once, before the listing finishes, and possibly from another goroutine.
func WatchDotFiles(ctx context.Context, hidden func()) context.Context {
	return context.WithValue(ctx, dotFilesKey{}, sync.OnceFunc(hidden))
}

// ReportDotFiles calls the function that was passed to [WatchDotFiles], if any.
func ReportDotFiles(ctx context.Context) {
	if hidden, ok := ctx.Value(dotFilesKey{}).(func()); ok {
		hidden()
	}
}
