package network

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"syscall"

	"godwit/internal/network/framing"
	"godwit/transfer/errcode"
)

// OpenError classifies an error from opening u.
func OpenError(err error, u *url.URL) *errcode.Error {
	e, ok := errors.AsType[*errcode.Error](err)
	if !ok {
		e = failure{err: err, host: u.Host}.classify()
	}
	e.Attribute("open")
	e.Subject = cmp.Or(e.Subject, u.Host)
	return e
}

// failure is a network error with the context needed to classify it.
type failure struct {
	err error
	// cause is the reason the exchange was canceled, or nil.
	cause error
	// host is the target of the request; proxy is "" for a direct connection.
	host, proxy string
	// handshake is set if the TLS handshake failed.
	handshake bool
}

// classify assigns an error code to a failure. The original error text is dropped unless it is known to contain no
// request or response data.
func (f failure) classify() *errcode.Error {
	if e, ok := errors.AsType[*errcode.Error](f.err); ok {
		c := *e // several connections may share one error
		return &c
	}
	if f.cause != nil {
		return canceled(f.cause, f.peer())
	}
	if dns, ok := errors.AsType[*net.DNSError](f.err); ok {
		return f.nameError(dns)
	}
	if e := TLSError(f.err, f.peer()); e != nil {
		return e
	}
	fail := func(code errcode.Code, message string) *errcode.Error {
		return &errcode.Error{Code: code, Message: message, Err: safeCause(f.err)}
	}
	peer := f.peer()
	missing, lacksFamily := errors.AsType[*familyError](f.err)
	switch {
	case isTimeout(f.err):
		return fail(errcode.Timeout, peer+" timed out")
	case f.handshake:
		return fail(errcode.TLSHandshake, "TLS handshake with "+peer+" failed")
	case isOffline(f.err):
		return fail(errcode.Offline, "no route to "+peer)
	case errors.Is(f.err, errUnreachable):
		return &errcode.Error{Code: errcode.Connect, Reason: errcode.NoRoute, Message: "no route to " + peer}
	case lacksFamily:
		message := "no route to " + peer + ": it has only " + missing.family + " addresses, and " + missing.Error()
		return &errcode.Error{Code: errcode.Connect, Reason: errcode.NoRoute, Message: message}
	case isConnect(f.err):
		return fail(errcode.Connect, peer+" cannot be reached")
	case violation(f.err) != "":
		return fail(errcode.Protocol, "response from "+peer+" is invalid: "+violation(f.err))
	}
	return fail(errcode.Reset, "connection to "+peer+" was lost")
}

// peer returns a description of the host that failed. If the connection to the proxy could not be opened, that is the
// proxy.
func (f failure) peer() string {
	op, ok := errors.AsType[*net.OpError](f.err)
	if f.proxy != "" && ok && (op.Op == "dial" || op.Op == "proxyconnect") {
		return "the proxy " + f.proxy
	}
	return "the server " + f.host
}

// canceled returns the error for an exchange that was canceled locally.
func canceled(cause error, peer string) *errcode.Error {
	switch {
	case errors.Is(cause, ErrStall):
		return &errcode.Error{Code: errcode.Stall, Message: peer + " stopped sending data", Err: cause}
	case errors.Is(cause, ErrNoAnswer):
		return &errcode.Error{
			Code:    errcode.Timeout,
			Message: peer + " did not respond in time; raise --first-byte-timeout",
			Err:     cause,
		}
	case errors.Is(cause, context.DeadlineExceeded):
		return &errcode.Error{Code: errcode.Timeout, Message: "request timed out", Err: cause}
	}
	return &errcode.Error{Code: errcode.Reset, Message: "request canceled", Err: cause}
}

func (f failure) nameError(err *net.DNSError) *errcode.Error {
	name := err.Name
	if f.proxy != "" { // the proxy resolves every other name
		name += " (the proxy)"
	}
	if err.IsNotFound {
		return &errcode.Error{Code: errcode.DNS, Message: "no such host: " + name, Err: err}
	}
	if isResolverOffline(err) {
		return &errcode.Error{Code: errcode.Offline, Message: "no route to the DNS resolver", Err: err}
	}
	return &errcode.Error{Code: errcode.DNSTemporary, Message: "DNS lookup of " + name + " failed", Err: err}
}

// TLSError returns the error for a peer that failed TLS authentication, or nil for any other error. No request was sent
// to the peer. A captive portal also causes these errors, so they do not prove that the settings are wrong.
func TLSError(err error, peer string) *errcode.Error {
	if isPlainHTTP(err) {
		return errcode.Errorf(errcode.TLSHandshake, "%s responded with plain HTTP instead of TLS; use http://", peer)
	}
	if isHandshakeRefused(err) {
		return errcode.Errorf(errcode.TLSHandshake, "TLS handshake with %s failed: it needs a client certificate, or offers only "+
			"unsupported ciphers such as those with RSA key exchange; ask its operator to enable ECDHE", peer)
	}
	return certificateError(err, "the server")
}

// certificateError describes why a peer's certificate was rejected, or returns nil for any other error. It never
// suggests disabling verification.
func certificateError(err error, peer string) *errcode.Error {
	var invalid x509.CertificateInvalidError
	message := ""
	switch {
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		message = peer + "'s certificate has expired or is not yet valid; check the system clock, or ask the operator to renew the certificate"
	case errors.As(err, new(x509.HostnameError)):
		message = peer + "'s certificate is for another host; use a host name listed in the certificate, or ask the operator to correct it"
	case errors.As(err, new(x509.UnknownAuthorityError)):
		message = peer + "'s certificate is signed by an unknown CA"
	case errors.As(err, new(x509.SystemRootsError)):
		message = "no CA certificates found on this machine"
	case errors.As(err, &invalid), errors.As(err, new(*tls.CertificateVerificationError)):
		message = peer + "'s certificate is invalid"
	default:
		return nil
	}
	return &errcode.Error{Code: errcode.TLSVerify, Message: message}
}

// isPlainHTTP reports whether the server replied to a TLS handshake with a plain HTTP response.
func isPlainHTTP(err error) bool {
	header, ok := errors.AsType[tls.RecordHeaderError](err)
	return (ok && string(header.RecordHeader[:]) == "HTTP/") || errors.Is(err, http.ErrSchemeMismatch)
}

// isHandshakeRefused reports whether the server sent a TLS alert that means that the two sides have no parameters in
// common. Package tls does not export the type of a received alert.
func isHandshakeRefused(err error) bool {
	const handshakeFailure, insufficientSecurity = tls.AlertError(40), tls.AlertError(71)
	text := err.Error()
	return strings.HasSuffix(text, handshakeFailure.Error()) || strings.HasSuffix(text, insufficientSecurity.Error())
}

func isTimeout(err error) bool {
	t, ok := errors.AsType[net.Error](err)
	return errors.Is(err, context.DeadlineExceeded) || (ok && t.Timeout())
}

func isConnect(err error) bool {
	op, ok := errors.AsType[*net.OpError](err)
	wasDialing := ok && (op.Op == "dial" || op.Op == "socks connect" || op.Op == "proxyconnect")
	return wasDialing || errors.Is(err, syscall.ECONNREFUSED)
}

// violation describes what is wrong with a malformed HTTP response, or returns "" for any other error. Package net/http
// does not export types for these errors.
func violation(err error) string {
	if invalid, ok := errors.AsType[*framing.Error](err); ok {
		return invalid.Reason
	}
	for _, known := range []struct{ text, reason string }{
		{"server response headers exceeded", "header is too large"},
		{"too many 1xx", "too many informational responses"},
		{"malformed", "malformed header"},
		{"invalid header", "malformed header"},
	} {
		if strings.Contains(err.Error(), known.text) {
			return known.reason
		}
	}
	return ""
}

// safeCause returns the part of an error that is safe to keep: an errno, an EOF, or a context
// error.
func safeCause(err error) error {
	if n, ok := errors.AsType[syscall.Errno](err); ok {
		return n
	}
	for _, known := range []error{context.DeadlineExceeded, context.Canceled, io.ErrUnexpectedEOF, io.EOF} {
		if errors.Is(err, known) {
			return known
		}
	}
	return nil
}
