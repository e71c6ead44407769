package s3

import (
	"context"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"godwit/storage/backend"
	"godwit/storage/backend/s3/aws"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/remote"
)

// DriverConfig configures how a driver connects to each account's server.
type DriverConfig struct {
	// Store is the default backend, configured with the service's or command's settings.
	Store *Backend
	// Remotes provides the access keys of remotes.
	Remotes backend.Remotes
	// Personal indicates that Store's credentials and profiles belong to the user who chooses the endpoints. If it is
	// false, those credentials are never sent to a user-specified endpoint, and Dial is used for connections to such
	// endpoints or through a user's proxy.
	Personal bool
	Dial     func(ctx context.Context, proxy place.Network, address string) (net.Conn, error)
	// NoIdentity prevents Store's credentials from being used.
	NoIdentity bool
	// Web opens the targets of redirected downloads, under the egress rules.
	Web backend.Backend
}

// Driver returns a driver that uses the server and the credentials of a location's account, and
// falls back to those of the configured store.
func Driver(cfg DriverConfig) backend.Driver {
	d := &driver{cfg: cfg, accounts: map[accountKey]*openAccount{}}
	return func(at backend.Location, guard backend.Guard) (backend.Backend, error) {
		network := at.Network
		if !cfg.Personal { // a client's proxy must not see the URLs that are signed for the service
			network = network.WithoutRouting()
		}
		ofRemote := func(r *remote.Remote) *Backend {
			return &Backend{server: d.account(at, r).server, web: cfg.Web, network: network}
		}
		bound := ofRemote(nil)
		bound.guard = guard
		bound.prefix = at.Scheme().Prefix()
		bound.ofRemote = ofRemote
		return bound, nil
	}
}

// maxAccounts limits how many stores a driver keeps in order to reuse their connections.
const maxAccounts = 256

type driver struct {
	cfg DriverConfig

	mu       sync.Mutex
	accounts map[accountKey]*openAccount
}

// openAccount is an account's cached store.
type openAccount struct {
	store *Backend
	// remote is the latest known state of the account's remote, or nil. It is cached here because the client looks up
	// keys while holding a lock that all its requests need, so the lookup must not block on the state store.
	remote atomic.Pointer[remote.Remote]
}

// accountKey holds all the settings that distinguish the stores of different accounts.
type accountKey struct {
	account     place.Account
	site        string
	authorities string
	proxy       place.Network
	// hasKeys reports whether the remote has an access key.
	hasKeys bool
}

func (d *driver) site(site string) *Backend {
	if site == "" {
		return d.cfg.Store
	}
	return d.cfg.Store.At(site)
}

// account returns the backend for a location's account. r may be nil.
func (d *driver) account(at backend.Location, r *remote.Remote) *Backend {
	key := accountKey{account: at.Account}
	// When running as a shared service, ignore the request's proxy for remotes, which must use only their own settings.
	mayUseProxy := d.cfg.Personal || at.Account.Remote == ""
	if n := at.Network; n.Proxy != "" && mayUseProxy {
		key.proxy = place.Network{Proxy: n.Proxy, NoProxy: n.NoProxy, ProxyInsecure: n.ProxyInsecure}
	}
	if key == (accountKey{}) && !d.cfg.NoIdentity {
		return d.site(at.Site)
	}
	if at.Account.S3.Endpoint == "" {
		key.site = at.Site
	}
	if r != nil {
		key.account.S3 = r.S3
		key.authorities = r.Authorities
		key.hasKeys = r.Secret.AccessKeyID != ""
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if known := d.accounts[key]; known != nil {
		known.remote.Store(r)
		return known.store
	}
	if len(d.accounts) >= maxAccounts {
		clear(d.accounts)
	}
	opened := &openAccount{}
	opened.remote.Store(r)
	var err error
	if opened.store, err = d.open(key, opened); err != nil {
		opened.store = d.cfg.Store.failingWith(err)
	}
	d.accounts[key] = opened
	return opened.store
}

func (d *driver) open(key accountKey, opened *openAccount) (*Backend, error) {
	a := Account{S3: key.account.S3, Authorities: key.authorities, Proxy: key.proxy}
	if key.hasKeys {
		a.Find = opened.keys
		a.Refresh = func(ctx context.Context) error { return opened.refresh(ctx, d.cfg.Remotes) }
	}
	if !d.cfg.Personal {
		if a.Profile != "" {
			return nil, place.NoProfiles("")
		}
		a.Proxy = place.Network{} // Dial applies the proxy and enforces the egress rules
		// Use the client's proxy for the service's endpoint only over TLS. Otherwise the proxy could read requests that
		// carry the service's credentials.
		own := d.site(key.site).cfg
		if a.Endpoint != "" || (place.SchemeOf(own.Endpoint).TLS && own.usesProxy(key.proxy)) {
			a.Dial = func(ctx context.Context, address string) (net.Conn, error) {
				return d.cfg.Dial(ctx, key.proxy, address)
			}
		}
		lacksKeys := a.Endpoint != "" && !key.hasKeys
		a.Unsigned = a.Unsigned || lacksKeys
	}
	if d.cfg.NoIdentity && !a.Unsigned && !key.hasKeys {
		return nil, place.NoIdentity("")
	}
	return d.site(key.site).As(a)
}

// keyLifetime is how long the client caches a remote's access key before checking the remote again.
const keyLifetime = time.Second

// keys is the [aws.Finder] for a remote.
func (a *openAccount) keys(context.Context, aws.Server) (aws.Credentials, error) {
	s := a.remote.Load().Secret
	return aws.Credentials{
		ID:      s.AccessKeyID,
		Secret:  s.SecretAccessKey,
		Session: s.SessionToken,
		Expires: time.Now().Add(keyLifetime),
	}, nil
}

// refresh reloads the remote and switches to its current access key, provided that the key is for the same server.
func (a *openAccount) refresh(ctx context.Context, remotes backend.Remotes) error {
	known := a.remote.Load()
	r, err := remotes.Current(ctx, known.Name)
	switch {
	case err != nil:
		e := backend.AsError(err)
		return &aws.CredentialsError{Message: e.Message, Temporary: e.Code.Class() == errcode.Transient}
	case r.Recipient() != known.Recipient() || r.Secret.AccessKeyID == "":
		// The remote now refers to another server or has no access key. Fail with a temporary error, so that the next
		// attempt uses the new settings or reports why it cannot.
		return &aws.CredentialsError{Message: "remote " + known.Name + " was changed", Temporary: true}
	}
	a.remote.Store(r)
	return nil
}
