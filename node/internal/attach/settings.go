// Package attach lets several CLI commands share the node of a data folder while each keeps its own
// settings, regardless of which process runs the node.
//
// A command sends its [Settings] when it attaches and identifies itself in every request. The node
// creates separate stores and clients for each command, and a transfer uses those of the command
// that runs it. The node fetches secrets from the command on demand over the attach connection, so
// a credential_process runs in the command's environment. Only hashes of the settings are persisted.
// Linux namespaces cannot be shared this way, so locations that resolve differently in the node's
// process are rejected; see [View]. Services do not use this package.
package attach

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"io/fs"
	"net/url"
	"slices"

	"godwit/actors"
	"godwit/internal/network/cookies"
	"godwit/storage/backend/account"
	"godwit/storage/backend/hf"
	"godwit/storage/backend/s3/aws"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// SSH holds a user's ssh setup, or the SFTP settings of a service.
type SSH struct {
	// User is the default user name for URLs without one.
	User string
	// KnownHosts are files with trusted host keys, and Keys are files with private keys. Files that
	// do not exist are ignored.
	KnownHosts, Keys []string
	// Agent is the ssh agent's socket, or "" if there is none.
	Agent string
}

// Cookies are the cookies of a command.
type Cookies struct {
	// File holds the initial cookies, in the format that [cookies.Jar.Load] reads.
	File []byte
	// Shared has the same meaning as in [cookies.Jar].
	Shared bool
	// Store, if not nil, receives the values of Set-Cookie from each response.
	Store func(u *url.URL, setCookie []string) `json:"-"`
}

// Jar returns a new jar with the cookies.
func (c Cookies) Jar() *cookies.Jar {
	jar := &cookies.Jar{Shared: c.Shared, Stored: c.Store}
	jar.Load(string(c.File))
	return jar
}

// Settings are the settings that a command reads from its process environment. All paths are absolute. Package
// background defines how each of them is restored after a crash.
type Settings struct {
	AWS aws.Settings
	// AWSError is the reason why the AWS settings cannot be read, or "".
	AWSError string
	// Stores has the settings for the other object stores, by scheme. They may include a secret.
	Stores map[string]*account.Environment
	SSH    SSH
	// Hub holds the settings for the Hugging Face Hub. They include a secret, the user's
	// token.
	Hub hf.Config
	// Netrc is the path of the file from which Secrets.Login reads.
	Netrc string
	// Cookies holds the cookies of the command. They are secret too.
	Cookies Cookies
	Trust   Trust
	Umask   fs.FileMode
	View    View
	// Slots is how many of the command's files are copied at a time; 0 means no limit.
	Slots int
	// Keeper is the command's name if it is a background worker. HandsOverTo is the name of the worker that takes over
	// this command's jobs. Ordinary commands set neither.
	Keeper, HandsOverTo string

	// local caches the result of localHash. It is empty if the hash has not been cached.
	local string
}

// A TokenFinder runs the default credential chain of the object store with the given scheme.
type TokenFinder func(ctx context.Context, scheme string) (account.Token, error)

// Secrets are the functions that return the secrets of a command.
type Secrets struct {
	Credentials aws.Finder
	Token       TokenFinder
	// Login returns the user's credentials for a host reached through a mirror or redirect. It may be nil.
	Login func(host string) (name, password string, ok bool)
}

// fingerprint returns hashes of the settings that affect a transfer. They are stored with the transfer, so that the
// node can later find a command with the same settings to run it.
func (s *Settings) fingerprint(spec *request.Spec) request.Fingerprint {
	var identities []any
	if actors.Uses(spec, func(s place.Scheme) bool { return s.S3 }) {
		identities = append(identities, s.AWS.Identity)
	}
	for _, p := range spec.Places() {
		if env := s.Stores[p.Scheme().Name]; env != nil {
			identities = append(identities, env.Identity, env.Site())
		}
	}
	if usesSSH(spec) {
		identities = append(identities, s.SSH)
	}
	if uses(spec, func(s place.Scheme) bool { return s.Repositories }) {
		identities = append(identities, s.Hub.Endpoint, s.Hub.Token)
	}
	f := request.Fingerprint{Local: s.localHash()}
	if identities != nil {
		f.Identity = hash(identities...)
	}
	return f
}

// localHash returns the hash of the settings that affect every transfer.
func (s *Settings) localHash() string {
	if s.local != "" {
		return s.local
	}
	return hash(s.Netrc, s.Trust, s.Umask)
}

func usesSSH(spec *request.Spec) bool {
	return uses(spec, func(s place.Scheme) bool { return s.SSH })
}

// uses reports whether any of a transfer's URLs or mirrors has a scheme that satisfies the given predicate.
func uses(spec *request.Spec, has func(place.Scheme) bool) bool {
	return actors.Uses(spec, has) || slices.ContainsFunc(spec.Mirrors, func(p place.Place) bool { return has(p.Scheme()) })
}

func hash(values ...any) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", values))
	return base64.RawURLEncoding.EncodeToString(sum[:9])
}
