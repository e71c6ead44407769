package filework

import (
	"context"
	"time"

	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

// eachRetries is how often a single file is retried while a user waits for the result.
const eachRetries = 3

// Each is like [Pool.Run], for a command whose user waits. It returns the failure of each path, or nil. If all
// further paths would fail in the same way, it returns that error too, and it is the failure of those paths.
// Waiting for a busy server is left to the caller, which can tell its user.
func (p *Pool) Each(ctx context.Context, paths []string, attempt func(context.Context, *Item) error) ([]*errcode.Error, error) {
	failures := make([]*errcode.Error, len(paths))
	finished := make([]bool, len(paths))
	err := p.Run(ctx, paths, Work{
		Attempt: attempt,
		Done: func(it *Item, failure *errcode.Error) {
			finished[it.Index] = true
			failures[it.Index] = failure
		},
		Retries: eachRetries,
		Final:   backend.IsBusy,
		Backoff: func(failures int) time.Duration { return time.Duration(failures) * time.Second },
	})
	for i := range paths {
		if !finished[i] {
			failures[i] = backend.AsError(err)
		}
	}
	return failures, err
}
