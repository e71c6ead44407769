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

// gateAccess is how the requests for one location pass the gates. With the zero value they pass none.
type gateAccess struct {
	gates      *hostgate.Gates
	user       hostgate.Login
	side       hostgate.Side
	maxBanWait time.Duration
	// limits are those of the work itself.
	limits hostlimit.Limits
}

func (r *Resolver) gateAccess(at Location) gateAccess {
	if r.Gates == nil || at.Scheme().IsLocal() {
		return gateAccess{}
	}
	account := strings.Join([]string{at.Account.Remote, at.Account.S3.Profile, cmp.Or(at.UserKey(), tokenKey(at.Headers))}, "/")
	return gateAccess{
		gates:      r.Gates,
		user:       hostgate.Login{Namespace: r.Namespace, Account: account},
		side:       at.Side,
		maxBanWait: at.MaxBanWait,
		limits:     hostlimit.Limits(at.HostLimits),
	}
}

// tokenKey tells the credentials in headers apart, so that the pause for one token does not hold the others. Other
// nodes get the key, which is therefore too short to identify a secret.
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

// maxBanWaitOf returns how long the requests for an end wait for the end of a ban.
func maxBanWaitOf(spec *request.Spec, end place.End) time.Duration {
	if len(spec.Mirrors) > 0 && end.URL() != spec.Destination.URL() {
		return time.Second // another source may work
	}
	return hostlimit.MaxBanWait(spec.Retries)
}

// sideOf tells the ends of a copy within one host apart.
func sideOf(spec *request.Spec, end place.End) hostgate.Side {
	switch {
	case end.Host() == "", hostlimit.KeyOf(spec.Source.Place) != hostlimit.KeyOf(spec.Destination.Place):
		return hostgate.Single
	case end.URL() == spec.Destination.URL():
		return hostgate.Destination
	}
	return hostgate.Source
}

// gated returns the context in which the requests of a call pass the gates of their hosts. The remote may be nil.
func (g Guard) gated(ctx context.Context, use Access, url string, r *remote.Remote) context.Context {
	if g.gates == nil {
		return ctx
	}
	host := hostlimit.KeyOf(place.Of(url))
	c := hostgate.Call{Host: host, Login: g.user, Side: g.side, Writes: use != Read, MaxBanWait: g.maxBanWait}
	if c.Writes && !host.IsBucket() { // the transport of a bucket checks each request behind the gate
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
