package place

import (
	"crypto/sha256"
	"encoding/hex"
)

// An End is a source or destination: a location plus the settings needed to access it. The settings of one
// End never apply to the other. An End may contain secrets.
type End struct {
	Place
	// Headers holds user-supplied headers. SFTP and FTP credentials are passed as an Authorization header.
	Headers []Header
	// Network holds the proxy, TLS and SSH settings.
	Network Network
	// Account names a remote, or selects an object store endpoint and credentials.
	Account Account
	// HostLimits holds user-supplied request limits, which apply in addition to the service's.
	HostLimits HostLimits
}

// HostLimits limits requests to a server or bucket; see package hostlimit. Zero fields are unset.
type HostLimits struct {
	// Connections is the maximum number of concurrent requests.
	Connections int `option:"connections"`
	// RequestRate is the maximum number of requests per second.
	RequestRate float64 `option:"request_rate"`
}

// EndAt returns an End with default settings. Like [Of], it does not validate the URL.
func EndAt(url string) End { return End{Place: Of(url)} }

// HasConnection reports whether e has headers or network settings.
func (e End) HasConnection() bool { return len(e.Headers) > 0 || e.Network != Network{} }

// Qualified returns a string that uniquely identifies e's location across servers; see [Account.Qualify].
func (e End) Qualified() string { return e.Account.Qualify(e.url) }

// UserKey returns a hash of e's user name, or "" if it is unknown. It is hashed because some servers accept a
// token as the user name. A missing name is not treated as anonymous, because transfers reported by other
// nodes have no headers.
func (e End) UserKey() string {
	name, _, _ := BasicLogin(e.Headers)
	if e.Account.Remote != "" || name == "" {
		return ""
	}
	sum := sha256.Sum256([]byte(name))
	return hex.EncodeToString(sum[:8])
}

// OtherUser reports whether two [End.UserKey] values belong to different users, who may see different files
// at the same URL.
func OtherUser(key, other string) bool { return key != "" && other != "" && key != other }

// SharesStore reports whether e and other use the same object store and account, which allows a server-side
// copy.
func (e End) SharesStore(other End) bool {
	return e.Scheme().HasBuckets() && e.scheme == other.scheme && e.Account == other.Account
}

// MovedTo returns e with its location changed to p. The account is kept only if p is on the same server or
// object store.
func (e End) MovedTo(p Place) End {
	sameStore := e.scheme == p.scheme && p.Scheme().HasBuckets()
	if !sameStore && OriginOf(e.url) != OriginOf(p.url) {
		e.Account = Account{}
	}
	e.Place = p
	return e
}
