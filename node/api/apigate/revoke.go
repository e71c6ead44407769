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

// canReconnect reports whether a client can reopen a call with a new token and lose nothing. Only such calls
// end when their token expires. They are also the only calls that can stay open forever.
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

// identifyAgain returns the current identity of the caller of a call in progress. If the call cannot reconnect
// and its token has expired, the caller keeps those of its original grants that still exist.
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
