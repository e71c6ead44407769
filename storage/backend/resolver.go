package backend

import (
	"slices"
	"strings"

	"godwit/internal/hostgate"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/remote"
	"godwit/transfer/request"
)

// A Driver returns the backend for a location, configured with the location's settings and credentials and bound to
// guard. It must not block. Its errors are of type *errcode.Error.
type Driver func(at Location, guard Guard) (Backend, error)

// Resolver finds the backend for a location. The zero value has no backends. After the last call to Register, a
// Resolver is safe for concurrent use.
type Resolver struct {
	// Rules returns an error for a URL that users are not allowed to access. If Rules is nil, all URLs are allowed.
	Rules func(url string) *errcode.Error
	// RulesForMany returns a function like Rules that examines each folder and each of the node's own files only once. The
	// function must not outlive one call of the API. RulesForMany is required for removing files.
	RulesForMany func() func(url string) *errcode.Error
	// Hidden returns a predicate that reports whether a path under the given folder is one of the node's own files,
	// such as its state. Both Hidden and its result may be nil.
	Hidden func(folderURL string) func(path string) bool
	// NeedsLink reports whether a local path is a symlink through which the node accesses its own files. Such a symlink
	// can be read, but must not be removed. NeedsLink may be nil.
	NeedsLink func(path string) bool
	// Remotes looks up configured remotes. It may be nil if there are none.
	Remotes Remotes
	// Personal indicates that the remotes belong to the requesting user, so the request's network settings may be used
	// together with the remotes' secrets.
	Personal bool
	// Endpoints maps the URL scheme of each cloud storage provider to the endpoint that is currently configured for it.
	Endpoints map[string]string
	// Gates, if not nil, holds the host limiters for all requests. The requests are attributed to Namespace.
	Gates     *hostgate.Gates
	Namespace string

	lease   Lease
	drivers map[string]Driver
	closers []func()
}

// Register sets the driver for the given URL schemes.
func (r *Resolver) Register(d Driver, schemes ...string) {
	if r.drivers == nil {
		r.drivers = map[string]Driver{}
	}
	for _, scheme := range schemes {
		r.drivers[scheme] = d
	}
}

// Client is a protocol client that connects to many servers and pools its connections.
type Client interface {
	// Bind is the client's [Driver]. The backends it returns share the client's connections.
	Bind(at Location, guard Guard) (Backend, error)
	// Close closes the idle connections.
	Close()
}

// RegisterClient registers a client for URL schemes. [Resolver.Close] closes the client.
func (r *Resolver) RegisterClient(c Client, schemes ...string) {
	r.Register(c.Bind, schemes...)
	r.closers = append(r.closers, c.Close)
}

// WithLease returns a copy of the resolver whose backends check lease before modifying any file.
func (r *Resolver) WithLease(lease Lease) *Resolver {
	fenced := *r
	fenced.lease = lease
	return &fenced
}

// Resolve returns the backend for a location. It fails with url.scheme if there is no driver for
// the location. Unless at.Admitted is set, it also fails if Rules rejects the URL.
func (r *Resolver) Resolve(at Location) (Backend, error) {
	if r.Rules != nil && !at.Admitted {
		if e := r.Rules(at.URL()); e != nil {
			return nil, e
		}
	}
	scheme, _, _ := strings.Cut(at.URL(), "://")
	driver := r.drivers[scheme]
	if driver == nil {
		return nil, errcode.Errorf(errcode.URLScheme, "no store is configured for %s:// URLs on this node", scheme)
	}
	guard := Guard{lease: r.lease, remotes: r.Remotes, personal: r.Personal, gateAccess: r.gateAccess(at)}
	if at.Account.Remote != "" {
		if r.Remotes == nil {
			return nil, remote.NotFound(at.Account.Remote)
		}
		guard.account = new(at.Account)
	}
	return driver(at, guard)
}

// SiteLines returns the cloud provider endpoints that a new job uses, formatted for storing in its Site field.
func (r *Resolver) SiteLines(spec *request.Spec) string {
	var lines []string
	for _, p := range spec.DefaultPlaces() {
		scheme := p.Scheme().Name
		if endpoint := r.Endpoints[scheme]; endpoint != "" {
			lines = append(lines, place.SiteLine(scheme, endpoint))
		}
	}
	slices.Sort(lines)
	return strings.Join(slices.Compact(lines), "")
}

// Close closes the idle connections of all clients.
func (r *Resolver) Close() {
	for _, closeIdle := range r.closers {
		closeIdle()
	}
}
