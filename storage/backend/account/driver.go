package account

import (
	"context"
	"errors"
	"net/http"
	"sync"

	"godwit/internal/network"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/place"
	"godwit/transfer/remote"
)

// Config has the settings of the service, the namespace or the command that a driver works for.
type Config struct {
	Provider Provider
	// Pool has the memory for parts.
	Pool *backend.BufferPool
	// Environment is nil if the command is not running. Work that needs it then waits.
	Environment *Environment
	// FindToken calls Provider.FindToken in the process of the environment.
	FindToken func(context.Context) (Token, error)
	// Personal means that the environment belongs to the user who names the endpoints.
	Personal bool
	// NoIdentity means that the credentials of the environment are never used.
	NoIdentity bool
	// Network has the trusted CAs, and the egress rules and the proxy for servers that callers of a
	// service name.
	Network network.Config
	// Transport, if not nil, replaces the network in tests.
	Transport *http.Transport
}

// Login is all that a client needs. Exactly one of Anonymous, Secret and Tokens is set.
type Login struct {
	Settings
	// Tokens has the tokens of the default credential chain.
	Tokens *Tokens
	// Transport is for all requests, including those that exchange the secret for a token. A connection
	// that the egress rules refuse fails with an *errcode.Error.
	Transport *http.Transport
}

// Driver returns the driver of a store. It calls open, which must not block, to create the client of an
// account, and bind to create the backend of a location.
func Driver[C any](cfg Config, open func(Login) (C, error), bind func(Binding[C]) backend.Backend) backend.Driver {
	shared := &clients[C]{cfg: cfg, open: open, tokens: NewTokens(cfg.FindToken), known: map[wish]C{}}
	return func(at backend.Location, guard backend.Guard) (backend.Backend, error) {
		return bind(Binding[C]{clients: shared, guard: guard, settings: at.Account.S3, site: at.Site}), nil
	}
}

// Binding ties a backend to the guard and the account of its location.
type Binding[C any] struct {
	clients  *clients[C]
	guard    backend.Guard
	settings place.S3
	site     string
}

// Permit is like [backend.Guard.Permit], and also returns the client for the current state of the account.
func (b Binding[C]) Permit(ctx context.Context, use backend.Access, url string) (context.Context, C, error) {
	ctx, r, err := b.guard.PermitWithRemote(ctx, use, url)
	if err != nil {
		var none C
		return ctx, none, err
	}
	if r == nil {
		r = &remote.Remote{S3: b.settings}
	}
	client, err := b.clients.get(wish{Settings: settingsOf(r), authorities: r.Authorities, site: b.site})
	if err == nil {
		return ctx, client, nil
	}
	cause := &storage.Error{Op: "open", Name: url, Kind: storage.ErrInvalid, Err: err}
	if errors.Is(err, errNoCommand) {
		cause.Kind = storage.ErrUnavailable
	}
	return ctx, client, backend.StoreError(cause)
}

// maxClients limits how many clients a driver keeps in order to reuse their connections and tokens.
const maxClients = 256

// clients has the clients of one driver.
type clients[C any] struct {
	cfg    Config
	open   func(Login) (C, error)
	tokens *Tokens

	mu    sync.Mutex
	known map[wish]C
}

func (c *clients[C]) get(w wish) (C, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	client, found := c.known[w]
	if found {
		return client, nil
	}
	chosen, err := c.cfg.choose(w)
	if err != nil {
		return client, err
	}
	login := Login{Settings: chosen.Settings}
	if login.Secret == "" && !login.Anonymous {
		login.Tokens = c.tokens
	}
	if login.Transport, err = c.cfg.transport(chosen.restricted, w.authorities); err != nil {
		return client, err
	}
	if client, err = c.open(login); err != nil {
		return client, err
	}
	if len(c.known) >= maxClients {
		clear(c.known)
	}
	c.known[w] = client
	return client, nil
}
