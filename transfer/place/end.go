package place

import (
	"crypto/sha256"
	"encoding/hex"
)

// An End is the source or destination of a transfer. It consists of a URL and the settings needed to access it, which may include
// secrets. The source and destination never share these settings.
type End struct {
	Place
	// Headers holds user-supplied headers. SFTP and FTP credentials are passed as an Authorization header.
	Headers []Header
	// Network holds the proxy, TLS and SSH settings.
	Network Network
	// Account selects a configured remote, or an object store endpoint and credentials.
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

// HasConnection reports whether any custom headers or network settings are set.
func (e End) HasConnection() bool { return len(e.Headers) > 0 || e.Network != Network{} }

// Qualified returns a string that uniquely identifies e's location across servers; see [Account.Qualify].
func (e End) Qualified() string { return e.Account.Qualify(e.url) }

// UserKey returns a hash of the user name, or "" if it is unknown. The name is hashed because some servers accept a
// token in its place. An empty result does not imply anonymous access, since credentials are omitted from an End
// received from another node.
func (e End) UserKey() string {
	name, _, _ := BasicLogin(e.Headers)
	if e.Account.Remote != "" || name == "" {
		return ""
	}
	sum := sha256.Sum256([]byte(name))
	return hex.EncodeToString(sum[:8])
}

// OtherUser reports whether two user name hashes are both set and differ. Different users may see different files at the same
// URL.
func OtherUser(key, other string) bool { return key != "" && other != "" && key != other }

// SharesStore reports whether e and other use the same object store and account, which allows a server-side
// copy.
func (e End) SharesStore(other End) bool {
	return e.Scheme().HasBuckets() && e.scheme == other.scheme && e.Account == other.Account
}

// MovedTo returns a copy of e that points to p, dropping the account if p is on another server.
func (e End) MovedTo(p Place) End {
	sameStore := e.scheme == p.scheme && p.Scheme().HasBuckets()
	if !sameStore && OriginOf(e.url) != OriginOf(p.url) {
		e.Account = Account{}
	}
	e.Place = p
	return e
}
