package hostlimit

import (
	"fmt"
	"strings"

	"godwit/transfer/place"
)

// Key names what has limits: a server with its port, unless that is the default ("example.org:8080"), or a
// bucket ("s3://lake"). The empty Key stands for local disks, which have no limits.
type Key string

// KeyOf returns the key of the server or the bucket of a place.
func KeyOf(p place.Place) Key {
	if scheme := p.Scheme(); scheme.HasBuckets() {
		return Key(scheme.Prefix() + p.Host())
	}
	return Key(p.Host())
}

// IsBucket reports whether k names a bucket.
func (k Key) IsBucket() bool { return strings.Contains(string(k), "://") }

// IsWork reports whether k names the limits that some work or a remote has at a host. Such a key is that of the
// host, a space and a name.
func (k Key) IsWork() bool { return strings.Contains(string(k), " ") }

// ForWork returns the key for the limits that the named work or remote has at the host k.
func (k Key) ForWork(name string, l Limits) Key {
	return Key(fmt.Sprintf("%s %s (%d %g)", k, name, l.Connections, l.RequestRate))
}

// Split returns the host, and the name that was given to [Key.ForWork] or "".
func (k Key) Split() (host, work string) {
	host, work, _ = strings.Cut(string(k), " ")
	work, _, _ = strings.Cut(work, " (")
	return host, work
}

// splitPort returns the name of a server, and its port with the colon or "".
func (k Key) splitPort() (name, port string) {
	host := string(k)
	colon := strings.LastIndexByte(host, ':')
	if colon <= strings.LastIndexByte(host, ']') {
		return host, ""
	}
	return host[:colon], host[colon:]
}
