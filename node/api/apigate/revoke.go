package apigate

import (
	"context"
	"errors"
	"net/http"
	"sync"
	"time"

	"godwit/internal/panics"
	"godwit/node/api/audit"
)

const (
	// recheckInterval is how often the rights of a call in progress are checked.
	recheckInterval = time.Second
	// farewell is how long a call that has lost its rights may still use its connection, to send the error.
	farewell = time.Second
)

// lostRights is the cause of a context that supervise has ended.
type lostRights struct{ error }

// Revoked returns why a call has lost its rights while it was in progress, or nil.
func Revoked(ctx context.Context) error {
	lost, _ := errors.AsType[lostRights](context.Cause(ctx))
	return lost.error
}

// supervise returns a context that ends when check fails. Stop must be called before the handler
// returns. A short call costs one timer.
func supervise(ctx context.Context, w http.ResponseWriter, check func(context.Context) error) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	var mu sync.Mutex // held while w or timer is used
	var timer *time.Timer
	mu.Lock()
	defer mu.Unlock()
	timer = time.AfterFunc(recheckInterval, panics.Guard(ctx, func() {
		err := check(ctx)
		mu.Lock()
		defer mu.Unlock()
		switch {
		case ctx.Err() != nil:
		case err == nil:
			timer.Reset(recheckInterval)
		default:
			cancel(lostRights{err})
			// Set deadlines too, because a handler that copies a file or waits for a slow client
			// does not check its context. Errors are ignored, because only tests have connections
			// without deadlines.
			control := http.NewResponseController(w)
			_ = control.SetReadDeadline(time.Now().Add(farewell))
			_ = control.SetWriteDeadline(time.Now().Add(farewell))
		}
	}))
	return ctx, func() {
		mu.Lock()
		defer mu.Unlock()
		timer.Stop()
		cancel(nil)
		if err := Revoked(ctx); err != nil {
			audit.From(ctx).Fail(err)
		}
	}
}
