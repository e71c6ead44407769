package place

import (
	"encoding/base64"
	"net/textproto"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/net/http/httpguts"

	"godwit/transfer/chars"
	"godwit/transfer/errcode"
)

// Header is one request or response header.
type Header struct{ Name, Value string }

// BasicLogin returns the user name and password from a Basic Authorization header.
func BasicLogin(headers []Header) (name, password string, ok bool) {
	for _, h := range headers {
		kind, value, _ := strings.Cut(h.Value, " ")
		if !strings.EqualFold(h.Name, "Authorization") || !strings.EqualFold(kind, "Basic") {
			continue
		}
		if plain, err := base64.StdEncoding.DecodeString(strings.TrimSpace(value)); err == nil {
			return strings.Cut(string(plain), ":")
		}
	}
	return "", "", false
}

// Limits on a request's headers: their number, and their sizes in bytes.
const (
	maxHeaders     = 100
	maxHeaderName  = 256
	maxHeaderValue = 8 << 10
	maxHeaderBytes = 64 << 10
)

// NormalizeHeaders validates headers and returns them in the same order, with canonical names and trimmed values.
// Errors include the header's name but never its value.
func NormalizeHeaders(in []Header) ([]Header, *errcode.Error) {
	if len(in) > maxHeaders {
		return nil, errcode.Invalid(errcode.HeaderCount, "headers", "too many headers: maximum is %d, got %d", maxHeaders, len(in))
	}
	out := slices.Clone(in)
	total := 0
	single := map[string]bool{}
	for i, h := range out {
		if err := CheckHeaderName(h.Name); err != nil {
			return nil, err
		}
		name := textproto.CanonicalMIMEHeaderKey(h.Name)
		value := strings.Trim(h.Value, " \t")
		if err := checkHeaderValue(name, value); err != nil {
			return nil, err
		}
		if name == "Authorization" || name == "Host" {
			if single[name] {
				return nil, errcode.Invalid(errcode.HeaderCount, "headers", "duplicate header %s", name)
			}
			single[name] = true
		}
		total += len(name) + len(value)
		out[i] = Header{Name: name, Value: value}
	}
	if total > maxHeaderBytes {
		return nil, errcode.Invalid(errcode.HeaderCount, "headers", "total header size must not exceed %d bytes", maxHeaderBytes)
	}
	return out, nil
}

// CheckHeaderName returns an error if name is not a valid HTTP token, is too long, or names a header that godwit sets
// itself.
func CheckHeaderName(name string) *errcode.Error {
	switch {
	case strings.EqualFold(name, "Range"):
		return errcode.Invalid(errcode.HeaderResrvd, "headers", "cannot set the Range header: godwit downloads whole files and manages ranges itself; omit the header, or use curl --range for part of a file")
	case reservedHeader(strings.ToLower(name)):
		return errcode.Invalid(errcode.HeaderResrvd, "headers", "%s is set by godwit and cannot be overridden", ShownHeaderName(name))
	case len(name) > maxHeaderName || !httpguts.ValidHeaderFieldName(name):
		return errcode.Invalid(errcode.HeaderName, "headers", "header name must be a valid HTTP token of at most %d bytes", maxHeaderName)
	}
	return nil
}

func checkHeaderValue(name, value string) *errcode.Error {
	switch {
	case len(value) > maxHeaderValue:
		return errcode.Invalid(errcode.HeaderValue, "headers", "value of header %s exceeds %d bytes", name, maxHeaderValue)
	case !utf8.ValidString(value) || !httpguts.ValidHeaderFieldValue(value):
		return errcode.Invalid(errcode.HeaderValue, "headers", "value of header %s contains a control character or invalid UTF-8", name)
	case name == "Host" && (value == "" || !httpguts.ValidHostHeader(value)):
		return errcode.Invalid(errcode.HeaderValue, "headers", "invalid Host header")
	}
	return nil
}

// ShownHeaderName returns a header name that is truncated and sanitized for use in errors.
func ShownHeaderName(name string) string { return chars.Printable(chars.Cut(name, 63)) }

// IsCredential reports whether a header's name suggests that it carries credentials. Keep it conservative, because
// requests that differ only in such headers are treated as identical. Looser heuristics belong in
// [Header.StaysWithServer].
func IsCredential(name string) bool {
	name = strings.ToLower(name)
	return slices.ContainsFunc([]string{"auth", "cookie", "token", "key", "secret", "credential", "passw", "session", "signature"},
		func(word string) bool { return strings.Contains(name, word) })
}

// minKeyLength is the minimum length in bytes for a random-looking value to be treated as a key.
const minKeyLength = 16

var (
	// keyEndings lists the final words of header names that carry keys. It matches X-JFrog-Art-Api but not
	// X-Api-Version.
	keyEndings = []string{"api", "access", "bearer", "jwt", "login", "pass", "pwd", "sig"}
	// harmlessBeginnings lists the name prefixes of headers whose values may look random but are not keys.
	harmlessBeginnings = []string{
		"accept", "content-", "origin", "referer", "sec-", "trace", "user-agent",
		"x-correlation-id", "x-repo-commit", "x-request-id", "x-trace",
	}
)

// StaysWithServer reports whether a header must be sent only to the server it was given for. Vendors use arbitrary
// header names, so this includes any header whose value looks like a key.
func (h Header) StaysWithServer() bool {
	name := strings.ToLower(h.Name)
	lastWord := name[strings.LastIndexAny(name, "-_")+1:]
	if name == "host" || IsCredential(name) || slices.Contains(keyEndings, lastWord) {
		return true
	}
	if slices.ContainsFunc(harmlessBeginnings, func(beginning string) bool { return strings.HasPrefix(name, beginning) }) {
		return false
	}
	return slices.ContainsFunc(strings.Fields(h.Value), func(word string) bool { return len(word) >= minKeyLength && LooksSecret(word) })
}

// reservedHeader reports whether a header controls message framing or makes a request conditional or partial (RFC 9110,
// sections 7, 13 and 14; RFC 9112).
func reservedHeader(lower string) bool {
	switch lower {
	case "content-length", "transfer-encoding", "connection", "keep-alive", "te", "trailer",
		"upgrade", "expect", "http2-settings", "range", "if-range", "if-match", "if-none-match",
		"if-modified-since", "if-unmodified-since":
		return true
	}
	return strings.HasPrefix(lower, "proxy-") || strings.HasPrefix(lower, ":")
}

// LoginHeader returns the header for a login of the form NAME or NAME:PASSWORD.
func LoginHeader(login string) Header {
	if !strings.Contains(login, ":") {
		login += ":"
	}
	return Header{Name: "Authorization", Value: "Basic " + base64.StdEncoding.EncodeToString([]byte(login))}
}

// deferredBasic is the spelling of the scheme that marks a deferred login. The mark is part of the value, so it is stored,
// copied and replaced together with the password. Schemes are case-insensitive, so every parser reads it as Basic.
const deferredBasic = "bASIc"

// DeferredLoginHeader is like [LoginHeader], for a login that is sent over plain HTTP only after the server responded
// with status 401.
func DeferredLoginHeader(login string) Header {
	h := LoginHeader(login)
	h.Value = deferredBasic + strings.TrimPrefix(h.Value, "Basic")
	return h
}

// IsDeferredLogin reports whether the value of an Authorization header comes from [DeferredLoginHeader].
func IsDeferredLogin(value string) bool { return strings.HasPrefix(value, deferredBasic) }

// IsAuthorization reports whether a header is Authorization.
func (h Header) IsAuthorization() bool { return strings.EqualFold(h.Name, "Authorization") }
