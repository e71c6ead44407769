package place

import (
	"crypto/sha256"
	"encoding/hex"
)

// An End is a place together with all that is needed to reach it. A transfer and a sync have two ends,
// and the settings of one never apply to the other. Treat an End as secret.
type End struct {
	Place
	// Headers are the user's headers. The login of an SFTP or FTP server is an Authorization header.
	Headers []Header
	// Network has the proxies, and the settings for TLS and SSH.
	Network Network
	// Account names a remote, or selects the server and the credentials of an object store.
	Account Account
	// HostLimits are the user's limits for the requests to this end. Those of the service apply too.
	HostLimits HostLimits
}

// HostLimits limit the requests to a server or a bucket; see package hostlimit. A field that is 0 is not stated.
type HostLimits struct {
	// Connections is how many requests may be in progress at a time.
	Connections int `option:"connections"`
	// RequestRate is how many requests may begin per second.
	RequestRate float64 `option:"request_rate"`
}

// EndAt returns an end without settings. Like [Of], it does not check the URL.
func EndAt(url string) End { return End{Place: Of(url)} }

// HasConnection reports whether the end has headers or network settings.
func (e End) HasConnection() bool { return len(e.Headers) > 0 || e.Network != Network{} }

// Qualified returns a string that identifies the place across all servers; see [Account.Qualify].
func (e End) Qualified() string { return e.Account.Qualify(e.url) }

// UserKey returns a value that identifies the user name of the end, or "" if the user is not known.
// It is a hash, because some servers take a token as the user name. An end without a name is not taken
// for anonymous, because a transfer that another node describes has no headers.
func (e End) UserKey() string {
	name, _, _ := BasicLogin(e.Headers)
	if e.Account.Remote != "" || name == "" {
		return ""
	}
	sum := sha256.Sum256([]byte(name))
	return hex.EncodeToString(sum[:8])
}

// OtherUser reports whether two results of [End.UserKey] belong to different users, for whom the same
// URL may name different files.
func OtherUser(key, other string) bool { return key != "" && other != "" && key != other }

// SharesStore reports whether two ends are in one object store and have the same account, so that the store
// can copy from one to the other.
func (e End) SharesStore(other End) bool {
	return e.Scheme().HasBuckets() && e.scheme == other.scheme && e.Account == other.Account
}

// MovedTo returns the end at another place, which replaces its own or is named by its content. The
// account is kept only on the same server, or in the same object store.
func (e End) MovedTo(p Place) End {
	sameStore := e.scheme == p.scheme && p.Scheme().HasBuckets()
	if !sameStore && OriginOf(e.url) != OriginOf(p.url) {
		e.Account = Account{}
	}
	e.Place = p
	return e
}
