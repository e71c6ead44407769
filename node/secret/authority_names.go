package secret

import (
	"errors"
	"fmt"
	"net/netip"

	"godwit/internal/lazyregexp"
)

// ErrInvalidName is wrapped by errors about invalid names and hosts.
var ErrInvalidName = errors.New("not valid")

// maxHosts is the maximum number of hosts per certificate. maxHostName is the maximum length of a DNS name in bytes.
const (
	maxHosts    = 100
	maxHostName = 253
)

var (
	// nodeName matches node names, which are also used as folder names.
	nodeName = lazyregexp.New(`^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$`)
	// hostName matches DNS names and wildcards. Underscores are accepted because container names use them.
	hostName = lazyregexp.New(`^(\*\.)?([A-Za-z0-9]([A-Za-z0-9_-]{0,61}[A-Za-z0-9])?\.)*` +
		`[A-Za-z0-9]([A-Za-z0-9_-]{0,61}[A-Za-z0-9])?$`)
	// numeric matches host names whose last label is all digits, which are probably mistyped IP addresses.
	numeric = lazyregexp.New(`(^|\.)[0-9]+$`)
)

func checkName(name string) error {
	if !nodeName().MatchString(name) {
		return fmt.Errorf("name %q is %w: use 1 to 63 letters, digits, dots, hyphens and underscores, starting with a letter or digit", name, ErrInvalidName)
	}
	return nil
}

func checkHosts(hosts []string) error {
	if len(hosts) > maxHosts {
		return fmt.Errorf("list of %d hosts is %w: the maximum per certificate is %d", len(hosts), ErrInvalidName, maxHosts)
	}
	for _, host := range hosts {
		addr, err := netip.ParseAddr(host)
		isAddr := err == nil && addr.Zone() == ""
		isName := hostName().MatchString(host) && len(host) <= maxHostName && !numeric().MatchString(host)
		if !isAddr && !isName {
			return fmt.Errorf("host %q is %w: use a DNS name or IP address without a port", host, ErrInvalidName)
		}
	}
	return nil
}
