package apigate

import (
	"errors"
	"net"
	"net/http"
	"net/netip"
	"strings"

	"godwit/transfer/errcode"
)

// GuardBrowser rejects requests from untrusted web pages. It detects cross-origin requests by the Sec-Fetch-Site and
// Origin headers, and DNS rebinding by the Host header. CORS headers are never sent, so such pages cannot read
// responses either.
func GuardBrowser(loopbackHosts bool, next http.Handler) http.Handler {
	foreign := http.NewCrossOriginProtection()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case loopbackHosts && !isLoopbackHost(r.Host):
			Refuse(w, r, http.StatusForbidden,
				errcode.Errorf(errcode.Host, "requests for hosts other than localhost or a loopback address require --api-token-file"))
		case foreign.Check(r) != nil:
			Refuse(w, r, http.StatusForbidden,
				errcode.Errorf(errcode.Origin, "cross-origin requests are not allowed"))
		default:
			next.ServeHTTP(w, r)
		}
	})
}

// isLoopbackHost reports whether a Host header names this machine.
func isLoopbackHost(host string) bool {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	host = strings.TrimSuffix(strings.TrimPrefix(host, "["), "]")
	if strings.EqualFold(host, "localhost") {
		return true
	}
	addr, err := netip.ParseAddr(host)
	return err == nil && addr.Unmap().IsLoopback()
}

// EndAfterChunks closes an HTTP/1 connection after a chunked request. If the request also had a
// Content-Length, which the library silently removes, an intermediary may disagree with the node
// about where the next request begins (RFC 9112, section 6.1).
func EndAfterChunks(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.ProtoMajor == 1 && len(r.TransferEncoding) > 0 {
			w.Header().Set("Connection", "close")
		}
		next.ServeHTTP(w, r)
	})
}

// WhenStarted rejects calls until the node has started.
func WhenStarted(started func() error, next http.Handler) http.Handler {
	if started == nil {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if e, ok := errors.AsType[*errcode.Error](started()); ok {
			Refuse(w, r, e.Code.Info().HTTP, e)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// RequireCertificate rejects requests without a verified client certificate if required is set.
func RequireCertificate(required bool, next http.Handler) http.Handler {
	if !required {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.TLS == nil || len(r.TLS.VerifiedChains) == 0 {
			Refuse(w, r, http.StatusUnauthorized,
				errcode.Errorf(errcode.Auth, "client certificate signed by the node's CA is required"))
			return
		}
		next.ServeHTTP(w, r)
	})
}
