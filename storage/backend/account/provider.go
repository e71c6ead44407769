// Package account resolves endpoints and credentials for object stores other than S3.
//
// A backend describes its store with a [Provider] and receives a [Login] for each account in use. This package
// hides whether the credentials come from the CLI's environment, the service's environment or a remote, and
// decides which of them a namespace may use.
package account

import (
	"context"

	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/remote"
)

// Provider describes a kind of object store.
type Provider struct {
	// Scheme is the store's URL scheme, such as "az" or "gs".
	Scheme string
	// FromEnvironment reads this process's environment variables. It runs on every startup, so it must not access files
	// or the network. Its error is reported only when the settings are needed.
	FromEnvironment func() (Settings, error)
	// Variables lists the prefixes of the environment variables that select an identity.
	Variables []string
	// SecretFiles returns the files and folders from which FindToken may read credentials, given the home
	// folder. It may be nil.
	SecretFiles func(home string) []string
	// Complete validates settings and fills in an empty Endpoint or User from the other fields. The result always has
	// an endpoint. Errors never include the secret.
	Complete func(Settings) (Settings, error)
	// FindToken runs the default credential chain of this process. An error is permanent unless it is a
	// temporary [*TokenError].
	FindToken func(ctx context.Context) (Token, error)
	// Driver returns the store's backend driver. Implementations call [Driver] with their own constructors.
	Driver func(Config) backend.Driver
}

// Settings specifies a server and its credentials. The secret is omitted when Settings is printed.
type Settings struct {
	// Endpoint is the server's URL, without a trailing slash. It identifies the store: two buckets with the same name
	// are the same bucket only if their endpoints match.
	Endpoint string
	// User is the name of the account or the project.
	User string
	// Secret is a credential in any form the provider supports, such as a key or the contents of a key file.
	Secret string
	// Anonymous sends requests without credentials.
	Anonymous bool
	// RequesterPays accepts the charges of a Requester Pays bucket.
	RequesterPays bool
}

// String hides the secret from fmt.
func (s Settings) String() string { return s.User + " at " + s.Endpoint }

// GoString hides the secret from %#v.
func (s Settings) GoString() string { return s.String() }

// CompleteRemote validates a remote for this store and fills in its endpoint and user.
func (p Provider) CompleteRemote(r remote.Remote) (remote.Remote, *errcode.Error) {
	s, err := p.Complete(settingsOf(&r))
	if err != nil {
		return r, errcode.Invalid(errcode.RemoteInvalid, "", "%v", err)
	}
	r.S3.Endpoint = s.Endpoint
	r.User = s.User
	return r.Normalize()
}

// ChangeRemote returns r with change applied. If the user name changes and the endpoint was derived from the old name,
// the endpoint is cleared so that it will be derived again.
func (p Provider) ChangeRemote(r remote.Remote, change func(*remote.Remote)) remote.Remote {
	user := r.User
	derived, err := p.Complete(Settings{User: user})
	wasDerived := err == nil && derived.Endpoint == r.S3.Endpoint
	change(&r)
	if wasDerived && r.User != user && r.S3.Endpoint == derived.Endpoint {
		r.S3.Endpoint = ""
	}
	return r
}

func settingsOf(r *remote.Remote) Settings {
	return Settings{
		Endpoint:      r.S3.Endpoint,
		User:          r.User,
		Secret:        r.Secret.Credentials,
		Anonymous:     r.S3.Unsigned,
		RequesterPays: r.S3.RequesterPays,
	}
}

// DriverWith returns the driver that a command would use if its environment contained the given settings.
func (p Provider) DriverWith(s Settings, pool *backend.BufferPool) backend.Driver {
	p.FromEnvironment = func() (Settings, error) { return s, nil }
	return p.Driver(Config{
		Provider:    p,
		Pool:        pool,
		Environment: p.Environment(),
		FindToken:   p.FindToken,
		Personal:    true,
	})
}
