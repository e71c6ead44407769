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

// Config holds a driver's settings, which come from a service, a namespace or a command.
type Config struct {
	Provider Provider
	// Pool provides the buffers for parts.
	Pool *backend.BufferPool
	// Environment holds the store settings from the environment. It is nil if the command that supplied them is no
	// longer running, in which case jobs that need them wait.
	Environment *Environment
	// FindToken obtains an access token from the default credential chain. It runs Provider.FindToken in the process
	// that supplied Environment, which may not be this one.
	FindToken func(context.Context) (Token, error)
	// Personal is true if the environment and the requested endpoints come from the same user, unlike on a shared
	// service.
	Personal bool
	// NoIdentity prevents the environment's credentials from being used.
	NoIdentity bool
	// Network holds the trusted CAs. Its egress rules and proxy apply to servers specified by clients of the service.
	Network network.Config
	// Transport, if not nil, replaces the network in tests.
	Transport *http.Transport
}

// Login holds everything needed to create a client. Exactly one of Anonymous, Secret and Tokens is set.
type Login struct {
	Settings
	// Tokens supplies tokens from the default credential chain.
	Tokens *Tokens
	// Transport is used for all requests, including those that exchange the secret for a token. Connections denied by
	// the egress rules fail with an *errcode.Error.
	Transport *http.Transport
}

// Driver returns a driver for an object store. The driver calls open, which must not block, to create a client for each
// account, and bind to create a backend for each location.
func Driver[C any](cfg Config, open func(Login) (C, error), bind func(Binding[C]) backend.Backend) backend.Driver {
	shared := &clients[C]{cfg: cfg, open: open, tokens: NewTokens(cfg.FindToken), known: map[wish]C{}}
	return func(at backend.Location, guard backend.Guard) (backend.Backend, error) {
		return bind(Binding[C]{clients: shared, guard: guard, settings: at.Account.S3, site: at.Site}), nil
	}
}

// Binding gives a backend access to the client and access checks for its location.
type Binding[C any] struct {
	clients  *clients[C]
	guard    backend.Guard
	settings place.S3
	site     string
}

// Permit is like [backend.Guard.Permit], but also returns a client with the account's current settings.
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

// maxClients limits how many clients a driver caches to reuse their connections and tokens.
const maxClients = 256

// clients is a driver's client cache.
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
