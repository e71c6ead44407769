package statestore

import (
	"context"
	"errors"
	"strings"
	"time"

	"godwit/storage"
)

// failureLifetime is how long LastFailure keeps reporting a failed request to the state store.
const failureLifetime = 30 * time.Second

// failure is the cause of a failed request, without its key.
type failure struct {
	kind storage.Kind
	text string
	at   time.Time
}

// noteFailure records an error that affects the whole store, rather than one record or the caller.
func (c *Client) noteFailure(ctx context.Context, err error) {
	e, ok := errors.AsType[*storage.Error](err)
	if !ok || e.Err == nil || ctx.Err() != nil {
		return
	}
	switch e.Kind {
	case storage.ErrUnavailable, storage.ErrUnknown, storage.ErrFull, storage.ErrDenied:
		c.lastFailure.Store(&failure{e.Kind, strings.ToValidUTF8(e.Err.Error(), ""), time.Now()})
	}
}

// LastFailure returns the kind and the cause of the last failed request, or "" if none failed recently. c may be nil.
func (c *Client) LastFailure() (storage.Kind, string) {
	if c == nil {
		return "", ""
	}
	last := c.lastFailure.Load()
	if last == nil || time.Since(last.at) > failureLifetime {
		return "", ""
	}
	if database, ok := c.store.(interface{ Blocker() string }); ok && database.Blocker() != "" && last.kind != storage.ErrFull {
		return last.kind, database.Blocker() // last may be from an earlier fault, because a caller's timeout is not noted
	}
	return last.kind, last.text
}
