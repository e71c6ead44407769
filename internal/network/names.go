package network

import (
	"context"
	"errors"
	"net"
)

// Some resolvers deny every name while they have no uplink, or until the user has logged in to a portal.

// rootServer is a name that exists wherever the Internet can be reached.
const rootServer = "a.root-servers.net."

var errNoNames = errors.New("the resolver knows no other name either")

type nameCheckKey struct{}

// WithNameCheck returns a context in which a name that does not exist is followed by the lookup of one that does.
// If that fails too, the error has the field NoNames.
func WithNameCheck(ctx context.Context) context.Context {
	return context.WithValue(ctx, nameCheckKey{}, true)
}

// checkResolver returns the error of a lookup, marked if the resolver is to blame.
func (d *dialer) checkResolver(ctx context.Context, failed *net.DNSError) error {
	if !failed.IsNotFound || ctx.Value(nameCheckKey{}) == nil {
		return failed
	}
	if _, err := d.config.Lookup(ctx, rootServer); err == nil {
		return failed
	}
	marked := *failed
	marked.UnwrapErr = errNoNames
	return &marked
}
