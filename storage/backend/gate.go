package backend

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"strings"
	"time"

	"godwit/internal/hostgate"
	"godwit/storage/backend/upload"
	"godwit/transfer/hostlimit"
	"godwit/transfer/place"
	"godwit/transfer/remote"
	"godwit/transfer/request"
)

// gateAccess holds the host limiter settings for a location's requests. With the zero value, requests are not limited.
type gateAccess struct {
	gates       *hostgate.Gates
	user        hostgate.Login
	side        hostgate.Side
	maxBanWait  time.Duration
	noRepeats   bool
	connections int
	// limits holds the per-host limits that were set for this job.
	limits hostlimit.Limits
}

func (r *Resolver) gateAccess(at Location) gateAccess {
	if r.Gates == nil || at.Scheme().IsLocal() {
		return gateAccess{}
	}
	account := strings.Join([]string{at.Account.Remote, at.Account.S3.Profile, cmp.Or(at.UserKey(), tokenKey(at.Headers))}, "/")
	return gateAccess{
		gates:       r.Gates,
		user:        hostgate.Login{Namespace: r.Namespace, Account: account},
		side:        at.Side,
		maxBanWait:  at.MaxBanWait,
		noRepeats:   at.NoRepeats,
		connections: at.LoginConnections(),
		limits:      hostlimit.Limits(at.HostLimits),
	}
}

// tokenKey returns a short hash of the credentials in headers, so that rate limiting of one token does not block
// requests with other tokens. The hash is shared with other nodes, so it is deliberately too short to identify the
// secret.
func tokenKey(headers []place.Header) string {
	var values []byte
	for _, h := range headers {
		if place.IsCredential(h.Name) {
			values = append(values, h.Value...)
		}
	}
	if values == nil {
		return ""
	}
	sum := sha256.Sum256(values)
	return hex.EncodeToString(sum[:2])
}

// maxBanWaitOf returns how long requests to a source or destination wait for a server's temporary ban to be lifted.
func maxBanWaitOf(spec *request.Spec, end place.End) time.Duration {
	if len(spec.Mirrors) > 0 && end.URL() != spec.Destination.URL() {
		return time.Second // another source may work
	}
	return hostlimit.MaxBanWait(spec.Retries)
}

// sideOf reports whether end is the source or the destination of a transfer within one host, so that the host limiter
// can tell their requests apart. It returns hostgate.Single if the transfer involves different hosts.
func sideOf(spec *request.Spec, end place.End) hostgate.Side {
	switch {
	case end.Host() == "", hostlimit.KeyOf(spec.Source.Place) != hostlimit.KeyOf(spec.Destination.Place):
		return hostgate.Single
	case end.URL() == spec.Destination.URL():
		return hostgate.Destination
	}
	return hostgate.Source
}

// gated returns a context that subjects a call's requests to the per-host limiters. r may be nil.
func (g Guard) gated(ctx context.Context, use Access, url string, r *remote.Remote) context.Context {
	if g.gates == nil {
		return ctx
	}
	host := hostlimit.KeyOf(place.Of(url))
	c := hostgate.Call{Host: host, Login: g.user, Side: g.side, Writes: use != Read, MaxBanWait: g.maxBanWait, NoRepeats: g.noRepeats}
	c.Connections = g.connections
	if c.Writes && !host.IsBucket() { // bucket transports already recheck each request after the limiter
		c.Recheck = mayChange
	}
	ctx = g.gates.Context(ctx, c)
	if r != nil && r.HostLimits != (place.HostLimits{}) {
		ctx = hostgate.WithLimits(ctx, "remote "+r.Name, hostlimit.Limits(r.HostLimits))
	}
	return hostgate.WithLimits(ctx, "work", g.limits)
}

func mayChange(ctx context.Context) error {
	if e := upload.MayChange(ctx); e != nil {
		return e
	}
	return nil
}
