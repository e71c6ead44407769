package filework

import (
	"context"
	"time"

	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

// eachRetries is the number of retries per file while a user is waiting for the result.
const eachRetries = 3

// Each is like [Pool.Run] for an interactive command. It returns each path's error, or nil. If an error would fail all
// remaining paths, Each returns it separately and also as the error of those paths. Waiting for a busy server is left
// to the caller, which can inform the user.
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
