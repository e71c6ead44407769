package network

import (
	"crypto/md5"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/hex"
	"fmt"
	"hash"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"

	"golang.org/x/net/http/httpguts"
)

type digestAlgorithm struct {
	name string
	new  func() hash.Hash
}

// digestAlgorithms lists the digest algorithms from weakest to strongest. MD5 is the default.
var digestAlgorithms = []digestAlgorithm{{"", md5.New}, {"MD5", md5.New}, {"SHA-256", sha256.New}, {"SHA-512-256", sha512.New512_256}}

// nonce is a supported Digest challenge. It can be reused for any number of requests.
type nonce struct {
	params map[string]string
	// strength is the index in digestAlgorithms. session is set for the -sess variants.
	strength int
	session  bool
	// qop is "auth", "auth-int", or "" for an RFC 2069 server.
	qop  string
	uses atomic.Uint32
}

// nonce returns the nonce of the challenge, and reports whether the challenge can be answered. The
// qop value "auth-int" includes the request body in the digest, so it is supported only for
// requests without a body.
func (c challenge) nonce(hasBody bool) (*nonce, bool) {
	n := &nonce{params: c.params}
	var name string
	name, n.session = strings.CutSuffix(strings.ToUpper(c.params["algorithm"]), "-SESS")
	n.strength = slices.IndexFunc(digestAlgorithms, func(a digestAlgorithm) bool { return a.name == name })
	offered := strings.FieldsFunc(strings.ToLower(c.params["qop"]), func(r rune) bool { return r == ',' || r == ' ' })
	switch {
	case c.scheme != "digest", c.params["nonce"] == "", n.strength < 0:
		return nil, false
	case slices.Contains(offered, "auth"):
		n.qop = "auth"
	case slices.Contains(offered, "auth-int") && !hasBody:
		n.qop = "auth-int"
	case len(offered) > 0, n.session:
		return nil, false
	}
	return n, true
}

func (n *nonce) has(flag string) bool { return strings.EqualFold(n.params[flag], "true") }

func (n *nonce) hash(parts ...string) string {
	h := digestAlgorithms[n.strength].new()
	h.Write([]byte(strings.Join(parts, ":")))
	return hex.EncodeToString(h.Sum(nil))
}

// respond returns the credentials for a request (RFC 7616, section 3.4).
func (n *nonce) respond(r digestRequest, cnonce string) string {
	realm := n.params["realm"]
	value := n.params["nonce"]
	count := fmt.Sprintf("%08x", n.uses.Add(1))
	secret := n.hash(r.User, realm, r.Password)
	target := n.hash(r.Method, r.Target)
	if n.session {
		secret = n.hash(secret, value, cnonce)
	}
	if n.qop == "auth-int" {
		target = n.hash(r.Method, r.Target, n.hash())
	}
	user := r.User
	if n.has("userhash") {
		user = n.hash(r.User, realm)
	}
	name := "username=" + quote(user)
	if !httpguts.ValidHeaderFieldValue(user) {
		name = "username*=UTF-8''" + strings.ReplaceAll(url.QueryEscape(user), "+", "%20")
	}
	fields := []string{name, "realm=" + quote(realm), "nonce=" + quote(value), "uri=" + quote(r.Target)}
	if n.qop == "" {
		fields = append(fields, "response="+quote(n.hash(secret, value, target)))
	} else {
		fields = append(fields, "cnonce="+quote(cnonce), "nc="+count, "qop="+n.qop,
			"response="+quote(n.hash(secret, value, count, cnonce, n.qop, target)))
	}
	if opaque, ok := n.params["opaque"]; ok {
		fields = append(fields, "opaque="+quote(opaque))
	}
	if algorithm := n.params["algorithm"]; algorithm != "" {
		fields = append(fields, "algorithm="+algorithm)
	}
	if n.has("userhash") {
		fields = append(fields, "userhash=true")
	}
	return "Digest " + strings.Join(fields, ", ")
}

func quote(s string) string {
	return `"` + strings.ReplaceAll(strings.ReplaceAll(s, `\`, `\\`), `"`, `\"`) + `"`
}
