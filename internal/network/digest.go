package network

import (
	"crypto/rand"
	"encoding/base64"
	"sync"
)

// HTTP Digest authentication (RFC 7616), for servers and proxies. A login is sent as Basic until the
// server asks for Digest. From then on a digestCache has the server's nonce, so that further requests
// need no second round trip and do not expose the password. A login that must not be sent as Basic is
// left out until then.

const (
	// maxCached is how many logins a Cache remembers.
	maxCached = 1024
	// maxRepeats is how often one request is repeated for a server that calls each nonce stale.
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
	// NoBasic forbids sending the password itself.
	NoBasic bool
}

// digestCache has the last nonce of each server and user. It holds no password. The zero value is ready, and
// safe for concurrent use.
type digestCache struct {
	mu     sync.Mutex
	nonces map[[2]string]*nonce
}

func (c *digestCache) get(r digestRequest) *nonce {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.nonces[[2]string{r.Server, r.User}]
}

func (c *digestCache) put(r digestRequest, n *nonce) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.nonces == nil || len(c.nonces) >= maxCached {
		c.nonces = map[[2]string]*nonce{}
	}
	c.nonces[[2]string{r.Server, r.User}] = n
}

// digestLogin authenticates one request and its repetitions. The zero value is ready.
type digestLogin struct {
	cache   *digestCache
	request digestRequest
	// nonce is nil for Basic.
	nonce   *nonce
	repeats int
	// answered is set if an attempt has used a nonce that the server sent in response to this same
	// request.
	answered bool
}

// Credentials returns the value of Authorization or Proxy-Authorization for the next attempt, or
// "" if the attempt only asks for a challenge.
func (l *digestLogin) Credentials(cache *digestCache, r digestRequest) string {
	l.cache = cache
	l.request = r
	if l.repeats == 0 {
		l.nonce = cache.get(r)
	}
	switch {
	case l.nonce != nil:
		return l.nonce.respond(r, rand.Text())
	case r.NoBasic:
		return ""
	}
	return "Basic " + base64.StdEncoding.EncodeToString([]byte(r.User+":"+r.Password))
}

// Refused processes the WWW-Authenticate or Proxy-Authenticate values of a refusal, and reports
// whether another attempt may succeed. A wrong password is not retried.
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
	if best != nil {
		repeat = !l.answered || best.has("stale")
	} else if !l.request.NoBasic { // another path of the server may want Basic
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
