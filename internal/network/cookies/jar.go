// Package cookies implements an HTTP cookie jar (RFC 6265) that reads and writes curl and wget
// cookie files.
//
// The net/http jar is not used because it cannot list its cookies and drops some that curl and browsers accept.
package cookies

import (
	"cmp"
	"maps"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"godwit/transfer/place"
)

const (
	// maxCookie limits the combined size of a cookie's name and value, and maxHeader the size of a Cookie header, in
	// bytes.
	maxCookie = 4 << 10
	maxHeader = 8 << 10
	// maxPerDomain and maxDomains limit the number of cookies that servers can store.
	maxPerDomain = 180
	maxDomains   = 10_000
)

type cookie struct {
	name, value  string
	domain, path string
	// subdomains is set if the cookie is also sent to subdomains.
	subdomains, secure, httpOnly bool
	// expires is zero for a session cookie.
	expires time.Time
}

func (c *cookie) pair() string { return c.name + "=" + c.value }

func (c *cookie) expired(now time.Time) bool { return !c.expires.IsZero() && !c.expires.After(now) }

// Jar stores cookies. The zero value is an empty jar that is safe for concurrent use.
type Jar struct {
	// Stored, if not nil, is called with the arguments of each Store call that has cookies.
	Stored func(u *url.URL, setCookie []string)
	// Shared makes all requests and their redirects use this jar directly, instead of each getting its own copy. See
	// [Jar.ForChain].
	Shared bool

	mu       sync.Mutex
	byDomain map[string][]cookie
	// loaded holds the NAME=VALUE pair of each cookie loaded from a file.
	loaded map[string]bool
	// borrowed is set if byDomain belongs to another jar. The map is then copied before the first
	// change.
	borrowed bool
}

// ForChain returns the jar to use for a single request and its redirects. If j.Shared is set, that is j itself.
// Otherwise it is a copy, because a server may track the requested file in a session cookie, which concurrent downloads
// must not share; j must then not be modified after the first call. j may be nil.
func (j *Jar) ForChain() *Jar {
	switch {
	case j == nil:
		return &Jar{}
	case j.Shared:
		return j
	}
	return &Jar{Stored: j.Stored, byDomain: j.byDomain, loaded: j.loaded, borrowed: true}
}

// Store stores the Set-Cookie values of a response for u.
func (j *Jar) Store(u *url.URL, setCookie []string) {
	if len(setCookie) == 0 {
		return
	}
	now := time.Now()
	j.mu.Lock()
	if j.borrowed {
		j.byDomain = maps.Clone(j.byDomain)
		j.borrowed = false
		for domain, all := range j.byDomain {
			j.byDomain[domain] = slices.Clone(all)
		}
	}
	for _, line := range setCookie {
		if c, ok := parseSetCookie(line, now); ok && c.bind(u) {
			j.put(c, maxPerDomain, maxDomains)
			j.byDomain[c.domain] = slices.DeleteFunc(j.byDomain[c.domain], func(c cookie) bool { return c.expired(now) })
		}
	}
	j.mu.Unlock()
	if j.Stored != nil {
		j.Stored(u, setCookie)
	}
}

// put adds or replaces a cookie. If the domain already has perDomain cookies, its oldest cookie is
// dropped. If a new domain would exceed the limit on domains, an arbitrary domain is dropped.
func (j *Jar) put(c cookie, perDomain, domains int) {
	if j.byDomain == nil {
		j.byDomain = map[string][]cookie{}
	}
	all, known := j.byDomain[c.domain]
	if i := slices.IndexFunc(all, func(old cookie) bool {
		return old.name == c.name && old.path == c.path && old.subdomains == c.subdomains
	}); i >= 0 {
		all[i] = c
		return
	}
	if len(all) >= perDomain {
		all = slices.Delete(all, 0, 1)
	}
	if !known && len(j.byDomain) >= domains {
		for other := range j.byDomain {
			delete(j.byDomain, other)
			break
		}
	}
	j.byDomain[c.domain] = append(all, c)
}

// Header returns the Cookie header for a request to u, or "" if there are no cookies. given is the request's existing
// Cookie header. Its cookies are kept, except for those that came from the jar's file, which are included only if they
// apply to u.
func (j *Jar) Header(u *url.URL, given string) string {
	j.mu.Lock()
	defer j.mu.Unlock()
	if len(j.byDomain) == 0 {
		return given
	}
	var pairs []string
	for pair := range strings.SplitSeq(given, ";") {
		if pair = strings.TrimSpace(pair); pair != "" && !j.loaded[pair] {
			pairs = append(pairs, pair)
		}
	}
	now := time.Now()
	size := len(strings.Join(pairs, "; "))
	found := slices.DeleteFunc(j.matching(u), func(c cookie) bool { return c.expired(now) })
	for _, c := range found {
		size += len("; ") + len(c.pair())
	}
	for size > maxHeader && len(found) > 0 { // drop the oldest cookie with the shortest path
		i := slices.IndexFunc(found, func(c cookie) bool { return len(c.path) == len(found[len(found)-1].path) })
		size -= len("; ") + len(found[i].pair())
		found = slices.Delete(found, i, i+1)
	}
	for _, c := range found {
		pairs = append(pairs, c.pair())
	}
	return strings.Join(pairs, "; ")
}

// Names returns the names of the valid and the expired cookies that match a URL.
func (j *Jar) Names(u *url.URL) (valid, expired []string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, c := range j.matching(u) {
		if c.expired(time.Now()) {
			expired = append(expired, c.name)
		} else {
			valid = append(valid, c.name)
		}
	}
	return valid, expired
}

// matching returns the cookies for a URL, those with longer paths first.
func (j *Jar) matching(u *url.URL) []cookie {
	var found []cookie
	host := hostOf(u)
	path := cmp.Or(u.EscapedPath(), "/")
	for domain, more := host, true; more; {
		for _, c := range j.byDomain[domain] {
			coversHost := domain == host || c.subdomains
			allowsScheme := !c.secure || isSecure(u)
			if coversHost && allowsScheme && pathMatches(c.path, path) {
				found = append(found, c)
			}
		}
		_, domain, more = strings.Cut(domain, ".")
		more = more && !isAddress(host)
	}
	slices.SortStableFunc(found, func(a, b cookie) int { return len(b.path) - len(a.path) })
	return found
}

func pathMatches(cookiePath, path string) bool {
	rest, ok := strings.CutPrefix(path, cookiePath)
	return ok && (rest == "" || rest[0] == '/' || strings.HasSuffix(cookiePath, "/"))
}

func hostOf(u *url.URL) string { return strings.TrimSuffix(strings.ToLower(u.Hostname()), ".") }

func isAddress(host string) bool {
	_, err := netip.ParseAddr(host)
	return err == nil
}

// isSecure reports whether requests for a URL use TLS or stay on this machine.
func isSecure(u *url.URL) bool {
	address, _ := netip.ParseAddr(u.Hostname())
	return place.SchemeNamed(u.Scheme).TLS || address.IsLoopback() || hostOf(u) == "localhost"
}
