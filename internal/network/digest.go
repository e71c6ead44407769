package network

import (
	"crypto/rand"
	"encoding/base64"
	"sync"
)

// This file implements HTTP Digest authentication (RFC 7616) for servers and proxies. Credentials are sent as Basic
// until the server requests Digest. A digestCache then stores the server's nonce, so that later requests need no extra
// round trip and do not expose the password. Credentials that must not be sent as Basic are omitted until then.
// Deferred credentials are omitted until the server requests either scheme, which the cache also remembers.

const (
	// maxCached is the maximum number of entries in a digestCache.
	maxCached = 1024
	// maxRepeats limits how often a request is retried if the server reports every nonce as stale.
	maxRepeats = 4
)

// digestRequest describes a request and its login.
type digestRequest struct {
	// Server identifies the server or proxy.
	Server         string
	User, Password string
	// Target is the path with the query, or host:port for CONNECT.
	Method, Target string
	HasBody        bool
	// NoBasic disables Basic authentication, which exposes the password.
	NoBasic bool
	// Deferred allows Basic authentication only after the server has requested it.
	Deferred bool
}

// digestCache holds the last nonce for each server and user, but no passwords. A nil nonce records that the server
// requested Basic. The zero value is ready to use and safe for concurrent use.
type digestCache struct {
	mu     sync.Mutex
	nonces map[[2]string]*nonce
}

func (c *digestCache) get(r digestRequest) (n *nonce, challenged bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	n, challenged = c.nonces[[2]string{r.Server, r.User}]
	return n, challenged
}

func (c *digestCache) put(r digestRequest, n *nonce) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.nonces == nil || len(c.nonces) >= maxCached {
		c.nonces = map[[2]string]*nonce{}
	}
	c.nonces[[2]string{r.Server, r.User}] = n
}

// digestLogin authenticates one request and its retries. The zero value is ready to use.
type digestLogin struct {
	cache   *digestCache
	request digestRequest
	// nonce is nil if Basic authentication is used.
	nonce   *nonce
	repeats int
	// answered is set once the request has been retried with a fresh nonce from the server's challenge, rather than
	// with a cached one.
	answered bool
	// withheld is set if the last attempt omitted deferred credentials.
	withheld bool
}

// Credentials returns the Authorization or Proxy-Authorization value for the next attempt, or "" if the attempt only
// fetches a challenge.
func (l *digestLogin) Credentials(cache *digestCache, r digestRequest) string {
	l.cache = cache
	l.request = r
	challenged := l.repeats > 0
	if !challenged {
		l.nonce, challenged = cache.get(r)
	}
	l.withheld = r.Deferred && !challenged
	switch {
	case l.nonce != nil:
		return l.nonce.respond(r, rand.Text())
	case r.NoBasic, l.withheld:
		return ""
	}
	return "Basic " + base64.StdEncoding.EncodeToString([]byte(r.User+":"+r.Password))
}

// Refused processes the WWW-Authenticate or Proxy-Authenticate values of a rejected request, and reports whether
// another attempt may succeed. A wrong password is not retried.
func (l *digestLogin) Refused(values []string) (repeat bool) {
	if l.cache == nil || l.repeats == maxRepeats {
		return false
	}
	challenges := parseChallenges(values)
	var best *nonce
	for _, c := range challenges {
		if n, ok := c.nonce(l.request.HasBody); ok && (best == nil || n.strength > best.strength) {
			best = n
		}
	}
	switch {
	case best != nil:
		repeat = !l.answered || best.has("stale")
	case l.request.NoBasic:
	case l.withheld: // many servers that accept Basic send no challenge, or one for Bearer
		repeat = unsupportedDigest(values) == ""
	default: // another path on the server may require Basic
		repeat = l.nonce != nil && l.repeats == 0 && offers(challenges, "basic")
	}
	if repeat {
		l.nonce = best
		l.answered = best != nil
		l.repeats++
		l.cache.put(l.request, best)
	}
	return repeat
}
