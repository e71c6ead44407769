package apigate

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"sync"
	"time"

	"godwit/internal/panics"
	"godwit/node/api/audit"
	"godwit/node/api/auth"
	"godwit/transfer/errcode"
)

const (
	// recheckInterval is how often a running call is authorized again.
	recheckInterval = time.Second
	// farewell is the grace period in which a call that lost access may still use its connection to send the error.
	farewell = time.Second
)

// lostRights is the cancellation cause set by supervise.
type lostRights struct{ error }

// Revoked returns the reason why a running call lost access, or nil.
func Revoked(ctx context.Context) error {
	lost, _ := errors.AsType[lostRights](context.Cause(ctx))
	return lost.error
}

// supervise runs check periodically and returns a context that is canceled when check fails. The handler must call stop
// before it returns. A short call costs only one timer.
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
			_ = control.SetWriteDeadline(time.Now().Add(2 * farewell)) // the error is sent after a blocked read fails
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

// canReconnect reports whether a client can reopen a call with a new token without losing data. Only such calls are
// terminated when their token expires. They are also the only calls that can stay open indefinitely.
func canReconnect(method, route string) bool {
	switch route {
	case "TransferService/WatchTransfers", "SyncService/WatchSync", Description:
		return true
	case "TransferService/GetTransfer", "TransferService/ListTransfers", "TransferService/GetSummary",
		"CompletionService/GetCompletionGroup", "SyncService/GetSync":
		return method == http.MethodGet // these routes accept the parameter "watch"
	}
	return false
}

func expired(who auth.Identity) bool {
	return !who.Expires.IsZero() && !time.Now().Before(who.Expires)
}

// identifyAgain re-authenticates the caller of a running call. If the token has expired and the call cannot be
// reopened, the caller keeps its original grants, except for any that were revoked.
func (g Guard) identifyAgain(ctx context.Context, access Access, token string, reconnects bool) (auth.Identity, error) {
	who := access.Identity
	if reconnects || !expired(who) {
		current, err := g.identify(ctx, token)
		if reconnects || !expired(who) { // the token may have expired during identify
			return current, err
		}
	}
	found, err := g.find(ctx, func(s *auth.Snapshot) bool {
		existing := slices.Concat(s.GrantsIn(access.Namespace), s.GrantsIn(""))
		who.Grants = slices.DeleteFunc(existing, func(g auth.Grant) bool { return !slices.Contains(access.Grants, g) })
		return len(who.Grants) > 0
	})
	if err == nil && !found {
		err = errcode.Errorf(errcode.Auth, "token was revoked or its role binding was removed")
	}
	return who, err
}
