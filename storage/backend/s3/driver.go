package s3

import (
	"context"
	"net"
	"sync"
	"time"

	"godwit/storage/backend"
	"godwit/storage/backend/s3/aws"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/remote"
)

// DriverConfig specifies how a driver reaches the servers of accounts.
type DriverConfig struct {
	// Store has the settings of the service or the command.
	Store *Backend
	// Remotes has the access keys of remotes.
	Remotes backend.Remotes
	// Personal means that the credentials and profiles of Store belong to the same user who
	// specifies an endpoint. If it is false, they are never used with a user-specified endpoint,
	// and connections to such an endpoint are opened with Dial.
	Personal bool
	Dial     func(ctx context.Context, address string) (net.Conn, error)
	// NoIdentity means that the credentials of Store are never used.
	NoIdentity bool
}

// Driver returns a driver that uses the server and the credentials of a location's account, and
// falls back to those of the configured store.
func Driver(cfg DriverConfig) backend.Driver {
	d := &driver{cfg: cfg, accounts: map[accountKey]*Backend{}}
	return func(at backend.Location, guard backend.Guard) (backend.Backend, error) {
		ofRemote := func(r *remote.Remote) *Backend { return d.account(at, r) }
		return &Backend{
			server:   ofRemote(nil).server,
			guard:    guard,
			prefix:   at.Scheme().Prefix(),
			ofRemote: ofRemote,
		}, nil
	}
}

// maxAccounts limits how many stores a driver keeps in order to reuse their connections.
const maxAccounts = 256

type driver struct {
	cfg DriverConfig

	mu       sync.Mutex
	accounts map[accountKey]*Backend
}

// accountKey holds all the settings that distinguish the stores of different accounts.
type accountKey struct {
	account     place.Account
	site        string
	authorities string
	// hasKeys reports whether the remote has an access key.
	hasKeys bool
}

func (d *driver) site(site string) *Backend {
	if site == "" {
		return d.cfg.Store
	}
	return d.cfg.Store.At(site)
}

// account returns the backend for the account of a location. The remote may be nil.
func (d *driver) account(at backend.Location, r *remote.Remote) *Backend {
	if at.Account.IsZero() && !d.cfg.NoIdentity {
		return d.site(at.Site)
	}
	key := accountKey{account: at.Account}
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
		return known
	}
	if len(d.accounts) >= maxAccounts {
		clear(d.accounts)
	}
	store, err := d.open(key, r)
	if err != nil {
		store = d.cfg.Store.failingWith(err)
	}
	d.accounts[key] = store
	return store
}

func (d *driver) open(key accountKey, r *remote.Remote) (*Backend, error) {
	a := Account{S3: key.account.S3, Authorities: key.authorities}
	if key.hasKeys {
		a.Find = d.keysOf(r.Name, r.Recipient())
	}
	if !d.cfg.Personal {
		if a.Profile != "" {
			return nil, place.NoProfiles("")
		}
		a.Dial = d.cfg.Dial
		a.Unsigned = a.Unsigned || (a.Endpoint != "" && !key.hasKeys)
	}
	if d.cfg.NoIdentity && !a.Unsigned && !key.hasKeys {
		return nil, place.NoIdentity("")
	}
	return d.site(key.site).As(a)
}

// keyLifetime is how long the access key of a remote is used. It is read again after half of that
// time, and as soon as the server refuses it.
const keyLifetime = 10 * time.Second

// keysOf returns a function that finds the current access key of a remote, as long as the key is
// meant for the same server.
func (d *driver) keysOf(name, recipient string) aws.Finder {
	return func(ctx context.Context, _ aws.Server) (aws.Credentials, error) {
		r, err := d.cfg.Remotes.Current(ctx, name)
		switch {
		case err != nil:
			e := backend.AsError(err)
			return aws.Credentials{}, &aws.CredentialsError{
				Message:   e.Message,
				Temporary: e.Code.Class() == errcode.Transient,
			}
		case r.Recipient() != recipient || r.Secret.AccessKeyID == "":
			// The next attempt uses the changed remote, or reports why it cannot.
			return aws.Credentials{}, &aws.CredentialsError{Message: "remote " + name + " was changed", Temporary: true}
		}
		s := r.Secret
		return aws.Credentials{
			ID:      s.AccessKeyID,
			Secret:  s.SecretAccessKey,
			Session: s.SessionToken,
			Expires: time.Now().Add(keyLifetime),
		}, nil
	}
}
