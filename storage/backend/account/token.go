package account

import (
	"context"
	"errors"
	"time"

	"godwit/storage"
	"godwit/storage/backend"
)

// Token is an OAuth access token.
type Token struct {
	Value string
	// Expires is zero if it is not known.
	Expires time.Time
	// QuotaProject is the quota project specified by the credentials, or "".
	QuotaProject string
}

// TokenError describes a failure to obtain a token. Unlike other errors, it can be sent to another process.
type TokenError struct {
	Message   string
	Temporary bool
	// Busy is true if the token service responded with a temporary error.
	Busy bool
	// Missing is true if no token source was found. If an earlier lookup succeeded, the error is considered temporary,
	// because the machine's token service may just be restarting.
	Missing bool
	// cause is backend.ErrLapsed if the credentials have expired, backend.ErrMaybeLapsed if they may have, and
	// otherwise nil.
	cause error
}

func (e *TokenError) Error() string { return e.Message }

// Is reports whether e matches backend.ErrBusy or its underlying cause. This lets commands wait for a busy token
// service as they would for a busy store, and lets jobs with a long retry period wait for the user to log in again.
func (e *TokenError) Is(target error) bool {
	return (e.Busy && target == backend.ErrBusy) || errors.Is(e.cause, target)
}

const (
	// renewAhead is how long before its expiry a token is renewed.
	renewAhead = 2 * time.Minute
	// searchInterval is the minimum time between token lookups, since each one may start a subprocess.
	searchInterval = 5 * time.Second
)

// Tokens caches a token that is shared by all requests. Its errors are of type *storage.Error.
type Tokens struct {
	find func(context.Context) (Token, error)

	// mutex guards the fields below. It is a channel, so that a request can give up waiting.
	mutex chan struct{}
	token Token
	err   error
	// searched is the time of the last lookup. renewed is the time of the last lookup caused by a rejected token.
	searched, renewed time.Time
}

// NewTokens returns a cache for the results of find, which is like Provider.FindToken and should cache nothing.
func NewTokens(find func(context.Context) (Token, error)) *Tokens {
	return &Tokens{find: find, mutex: make(chan struct{}, 1)}
}

// Get returns the current token.
func (c *Tokens) Get(ctx context.Context) (Token, error) {
	if err := c.lock(ctx); err != nil {
		return Token{}, err
	}
	defer c.unlock()
	if time.Until(c.token.Expires) < renewAhead && time.Since(c.searched) >= searchInterval {
		if err := c.search(ctx); err != nil {
			return Token{}, err
		}
	}
	if c.err == nil || time.Now().Before(c.token.Expires) {
		return c.token, nil
	}
	return Token{}, c.failure()
}

// Renew replaces a token that a server rejected, and reports whether Get will return a different one. Concurrent
// rejections share a single lookup. If the lookup fails, the old token is kept, because other servers may still accept
// it.
func (c *Tokens) Renew(ctx context.Context, refused string) (bool, error) {
	if err := c.lock(ctx); err != nil {
		return false, err
	}
	defer c.unlock()
	if c.token.Value == refused && time.Since(c.renewed) >= searchInterval {
		if err := c.search(ctx); err != nil {
			return false, err
		}
		c.renewed = c.searched
	}
	if c.token.Value != refused {
		return true, nil
	}
	return false, c.failure()
}

func (c *Tokens) lock(ctx context.Context) error {
	select {
	case c.mutex <- struct{}{}:
		return nil
	case <-ctx.Done():
		return noToken(storage.ErrUnavailable, ctx.Err())
	}
}

func (c *Tokens) unlock() { <-c.mutex }

// search calls find and stores the result. It fails only if ctx is done.
func (c *Tokens) search(ctx context.Context) error {
	token, err := c.find(ctx)
	if ctx.Err() != nil {
		return noToken(storage.ErrUnavailable, ctx.Err())
	}
	c.searched = time.Now()
	c.err = err
	if err == nil {
		c.token = token
	}
	return nil
}

// failure returns the error from the last lookup, or nil.
func (c *Tokens) failure() error {
	if c.err == nil {
		return nil
	}
	hasWorked := c.token.Value != ""
	switch e, ok := errors.AsType[*TokenError](c.err); {
	case ok && (e.Temporary || (e.Missing && hasWorked)):
		return noToken(storage.ErrUnavailable, c.err)
	case ok && hasWorked:
		return noToken(storage.ErrDenied, &TokenError{Message: e.Message, cause: backend.ErrLapsed})
	case ok: // the login may have worked before a reboot
		return noToken(storage.ErrDenied, &TokenError{Message: e.Message, cause: backend.ErrMaybeLapsed})
	}
	return noToken(storage.ErrDenied, c.err)
}

func noToken(kind storage.Kind, err error) error {
	return &storage.Error{Op: "find", Name: "credentials", Kind: kind, Err: err}
}
