package webtest

import "net/netip"

// Prefixes parses address blocks for a policy.
func Prefixes(all ...string) []netip.Prefix {
	var p []netip.Prefix
	for _, s := range all {
		p = append(p, netip.MustParsePrefix(s))
	}
	return p
}
