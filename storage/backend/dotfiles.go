package backend

import (
	"context"
	"sync"
)

type dotFilesKey struct{}

// WatchDotFiles returns a context in which listings call hidden if their server is known to omit the names that
// begin with a dot. The function is called at most once, before the listing ends, and possibly in another goroutine.
func WatchDotFiles(ctx context.Context, hidden func()) context.Context {
	return context.WithValue(ctx, dotFilesKey{}, sync.OnceFunc(hidden))
}

// ReportDotFiles calls the function that was passed to [WatchDotFiles], if any.
func ReportDotFiles(ctx context.Context) {
	if hidden, ok := ctx.Value(dotFilesKey{}).(func()); ok {
		hidden()
	}
}
