package hostlimit

import (
	"fmt"
	"strings"

	"godwit/transfer/place"
)

// Key identifies a rate-limited host: a server with any non-default port ("example.org:8080"), or a bucket
// ("s3://lake"). The empty Key represents local disks, which have no limits.
type Key string

// KeyOf returns the key for p's server or bucket.
func KeyOf(p place.Place) Key {
	if scheme := p.Scheme(); scheme.HasBuckets() {
		return Key(scheme.Prefix() + p.Host())
	}
	return Key(p.Host())
}

// IsBucket reports whether k names a bucket.
func (k Key) IsBucket() bool { return strings.Contains(string(k), "://") }

// IsWork reports whether k identifies limits that apply only to one job or remote, rather than to a host as a whole.
// Such a key consists of the host's key, a space and a name.
func (k Key) IsWork() bool { return strings.Contains(string(k), " ") }

// ForWork returns the key for the named job's or remote's own limits for the host k.
func (k Key) ForWork(name string, l Limits) Key {
	return Key(fmt.Sprintf("%s %s (%d %g)", k, name, l.Connections, l.RequestRate))
}

// Split returns the host and the name that was passed to [Key.ForWork], if any.
func (k Key) Split() (host, work string) {
	host, work, _ = strings.Cut(string(k), " ")
	work, _, _ = strings.Cut(work, " (")
	return host, work
}

// splitPort returns the server name and the port, if any, including its colon.
func (k Key) splitPort() (name, port string) {
	host := string(k)
	colon := strings.LastIndexByte(host, ':')
	if colon <= strings.LastIndexByte(host, ']') {
		return host, ""
	}
	return host[:colon], host[colon:]
}
