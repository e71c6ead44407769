package network

import (
	"net/netip"
	"strings"
	"testing"
)

func TestRefusalNamesTheAddressAndTheAllowedNetworks(t *testing.T) {
	allow := []netip.Prefix{netip.MustParsePrefix("127.0.1.0/24"), netip.MustParsePrefix("127.0.2.0/24")}
	for want, policy := range map[string]Policy{
		"127.0.0.1 is a loopback address, and no additional networks are allowed":                      ServerPolicy(nil, nil),
		"127.0.0.1 is a loopback address, and not in the allowed networks: 127.0.1.0/24, 127.0.2.0/24": ServerPolicy(allow, nil),
	} {
		if err := policy.CheckAddr(netip.MustParseAddrPort("127.0.0.1:80")); err == nil || !strings.HasSuffix(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}
