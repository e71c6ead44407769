package webtest

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"regexp"
	"strings"
)

var digestParam = regexp.MustCompile(`(\w+)=(?:"([^"]*)"|([^\s,]+))`)

// DigestLogin returns a handler that requires HTTP Digest authentication with SHA-256 before calling next. If asProxy
// is set, it uses proxy authentication instead.
func DigestLogin(user, password string, asProxy bool, next http.Handler) http.Handler {
	ask := "WWW-Authenticate"
	answer := "Authorization"
	status := http.StatusUnauthorized
	if asProxy {
		ask = "Proxy-Authenticate"
		answer = "Proxy-Authorization"
		status = http.StatusProxyAuthRequired
	}
	sum := func(parts ...string) string {
		return fmt.Sprintf("%x", sha256.Sum256([]byte(strings.Join(parts, ":"))))
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		sent := map[string]string{}
		for _, m := range digestParam.FindAllStringSubmatch(r.Header.Get(answer), -1) {
			sent[m[1]] = m[2] + m[3]
		}
		want := sum(sum(user, "test", password), "n1", sent["nc"], sent["cnonce"], "auth", sum(r.Method, sent["uri"]))
		if sent["response"] == want && strings.HasSuffix(r.RequestURI, sent["uri"]) {
			next.ServeHTTP(w, r)
			return
		}
		w.Header().Set(ask, `Digest realm="test", nonce="n1", qop="auth", algorithm=SHA-256`)
		w.WriteHeader(status)
	})
}
