package webtest

import "net/netip"

// Prefixes parses CIDR address blocks for use in a network policy.
func Prefixes(all ...string) []netip.Prefix {
	var p []netip.Prefix
	for _, s := range all {
		p = append(p, netip.MustParsePrefix(s))
	}
	return p
}
