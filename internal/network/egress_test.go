package network

import (
	"errors"
	"net/netip"
	"strings"
	"testing"

	"godwit/storage/backend/webtest"
	"godwit/transfer/errcode"
)

func TestServerPolicyDeniesWhatIsNotPublic(t *testing.T) {
	p := ServerPolicy(nil, nil)
	for _, host := range []string{
		"127.0.0.1", "localhost", "LOCALHOST.", "a.localhost", "[::1]", "0.0.0.0", "[::]", "127.1", "127.255.255.254",
		"169.254.169.254", "[fd00:ec2::254]", "100.100.100.200", "168.63.129.16", "192.0.0.192", "metadata.google.internal.",
		"2130706433", "0x7f.1", "0177.0.0.1", "017700000001", "0x7f000001", "127.0.1", "１２７.0.0.1",
		"[::ffff:127.0.0.1]", "[::127.0.0.1]", "[64:ff9b::7f00:1]", "[2002:7f00:1::]", "[::ffff:a9fe:a9fe]", "[64:ff9b::10.0.0.1]",
		"10.1.2.3", "172.16.0.1", "172.31.255.255", "192.168.1.1", "[fc00::1]", "[fdff::1]", "100.64.0.1", "198.18.0.1",
		"224.0.0.1", "[ff02::1]", "240.0.0.1", "255.255.255.255", "[fe80::1]", "[fec0::1]", "[2001:db8::1]", "[2001::1]",
		"[64:ff9b:1::1]", "[100::1]", "[4000::1]", "192.0.2.1",
	} {
		if err := p.CheckURL("http://" + host + "/x?secret"); codeOf(err) != errcode.Egress {
			t.Errorf("CheckURL for the host %s = %v, want the code %s", host, err, errcode.Egress)
		} else if strings.Contains(err.Error(), "secret") {
			t.Errorf("CheckURL for the host %s = %v, want an error without the query", host, err)
		}
	}
	for _, host := range []string{
		"example.com", "8.8.8.8", "172.15.0.1", "172.32.0.1", "100.63.0.1", "100.128.0.1", "[2606:4700::1111]",
		"[64:ff9b::808:808]", "[2002:808:808::]", "[::ffff:8.8.8.8]", "localhost.example", "8.8.8.8:8080", "example.com:65535",
	} {
		if err := p.CheckURL("https://" + host + "/"); err != nil {
			t.Errorf("CheckURL for the public host %s = %v, want nil", host, err)
		}
	}
	for _, raw := range []string{"", "http://", "http://[::1", "http://h:99999/", "http://[fe80::1%25eth0]/"} {
		if err := p.CheckURL(raw); codeOf(err) == "" {
			t.Errorf("CheckURL(%q) = %v, want an error with a code", raw, err)
		}
	}
}

func TestServerPolicyDeniesPorts(t *testing.T) {
	for _, port := range []string{"22", "25", "6379", "2379", "7946", "11211"} {
		p := ServerPolicy(nil, nil)
		if err := p.CheckURL("http://example.com:" + port); codeOf(err) != errcode.Egress {
			t.Errorf("name, %s: %v", port, err)
		}
		if err := p.CheckURL("http://8.8.8.8:" + port); codeOf(err) != errcode.Egress {
			t.Errorf("address, %s: %v", port, err)
		}
		if err := ServerPolicy(webtest.Prefixes("8.8.8.0/24"), nil).CheckURL("http://8.8.8.8:" + port); err != nil {
			t.Errorf("allowed, %s: %v", port, err)
		}
	}
}

func TestAllowOpensWhatItNames(t *testing.T) {
	for _, tc := range []struct {
		allow, host string
		open        bool
	}{
		{"127.0.0.0/8", "127.0.0.1", true},
		{"127.0.0.0/8", "[::ffff:127.0.0.1]", true},
		{"::ffff:127.0.0.0/104", "127.0.0.1", true},
		{"127.0.0.0/8", "localhost", true},
		{"127.0.0.0/8", "10.0.0.1", false},
		{"127.0.0.0/8", "[::1]", false},
		{"::1/128", "[::1]", true},
		{"fd00::/8", "[fd12::1]", true},
		{"fd00::/8", "[fd00:ec2::254]", false},
		{"fd00:ec2::254/128", "[fd00:ec2::254]", true},
		{"0.0.0.0/0", "169.254.169.254", false},
		{"169.254.0.0/16", "169.254.169.254", false},
		{"169.254.0.0/16", "169.254.1.1", true},
		{"169.254.169.254/32", "169.254.169.254", true},
		{"169.254.169.254/32", "metadata.google.internal", true},
		{"169.254.169.254/32", "100.100.100.200", false},
		{"10.0.0.0/8", "[64:ff9b::10.0.0.1]", true},
	} {
		err := ServerPolicy(webtest.Prefixes(tc.allow), nil).CheckURL("http://" + tc.host)
		if (err == nil) != tc.open {
			t.Errorf("%s under %s: %v", tc.host, tc.allow, err)
		}
	}
}

func TestOwnListenersAreNeverReached(t *testing.T) {
	self := []netip.AddrPort{netip.MustParseAddrPort("127.0.0.1:7480"), netip.MustParseAddrPort("[::]:7481"), netip.MustParseAddrPort("9.9.9.9:7482")}
	p := ServerPolicy(webtest.Prefixes("0.0.0.0/0", "::/0"), self)
	for host, open := range map[string]bool{
		"127.0.0.1:7480": false, "[::ffff:127.0.0.1]:7480": false, "127.0.0.1:7481": false, "[::1]:7481": false,
		"9.9.9.9:7482": false, "127.0.0.1:80": true, "9.9.9.9:7481": true, "127.0.0.2:7480": true,
	} {
		if err := p.CheckURL("http://" + host); (err == nil) != open {
			t.Errorf("CheckURL for the host %s = %v, want allowed: %t", host, err, open)
		}
	}
}

func TestForegroundDeniesNothing(t *testing.T) {
	for _, u := range []string{"http://127.0.0.1:22", "http://169.254.169.254", "http://[::1]"} {
		if err := ForegroundPolicy().CheckURL(u); err != nil {
			t.Errorf("CheckURL(%q) in the foreground = %v, want nil", u, err)
		}
	}
}

// Whatever form an address takes, it is judged as the IPv4 address in it.
func FuzzPolicy(f *testing.F) {
	f.Add(uint32(0x7f000001), uint16(80))
	f.Add(uint32(0xa9fea9fe), uint16(80))
	f.Add(uint32(0x08080808), uint16(22))
	f.Fuzz(func(t *testing.T, v4 uint32, port uint16) {
		b := [4]byte{byte(v4 >> 24), byte(v4 >> 16), byte(v4 >> 8), byte(v4)}
		a := netip.AddrFrom4(b)
		p := ServerPolicy(nil, nil)
		open := p.CheckAddr(netip.AddrPortFrom(a, port)) == nil
		if open && (a.IsLoopback() || a.IsPrivate() || a.IsLinkLocalUnicast() || a.IsMulticast() || a.IsUnspecified()) {
			t.Fatalf("%v is open", a)
		}
		mapped := netip.AddrFrom16(a.As16())
		nat64 := netip.AddrFrom16([16]byte{0, 0x64, 0xff, 0x9b, 12: b[0], 13: b[1], 14: b[2], 15: b[3]})
		sixToFour := netip.AddrFrom16([16]byte{0x20, 2, b[0], b[1], b[2], b[3], 15: 1})
		for _, form := range []netip.Addr{mapped, nat64, sixToFour, mapped.WithZone("eth0")} {
			if got := p.CheckAddr(netip.AddrPortFrom(form, port)) == nil; got != open {
				t.Fatalf("%v open=%v, %v open=%v", a, open, form, got)
			}
		}
	})
}

func FuzzClassifyIPv6(f *testing.F) {
	f.Add([]byte("0123456789abcdef"))
	f.Fuzz(func(t *testing.T, raw []byte) {
		if len(raw) != 16 {
			return
		}
		a := netip.AddrFrom16([16]byte(raw))
		if classifyAddress(a) == classPublic && (effective(a).IsPrivate() || !effective(a).IsGlobalUnicast()) {
			t.Fatalf("%v is public", a)
		}
	})
}

func TestCheckWebhook(t *testing.T) {
	allowing := ServerPolicy(webtest.Prefixes("10.0.0.0/8"), nil)
	for _, tt := range []struct {
		policy Policy
		url    string
		code   errcode.Code
	}{
		{ServerPolicy(nil, nil), "https://h.example/", ""},
		{ServerPolicy(nil, nil), "http://h.example/", errcode.URLScheme},
		{ServerPolicy(nil, nil), "https://127.0.0.1/", errcode.Egress},
		{allowing, "http://10.1.1.1/", ""},
		{allowing, "http://h.example/", ""}, // judged when it is resolved
		{allowing, "http://8.8.8.8/", errcode.Egress},
		{allowing, "http://localhost/", errcode.Egress},
		{ForegroundPolicy(), "http://127.0.0.1/", ""},
		{ForegroundPolicy(), "http://u:p@127.0.0.1/", errcode.URLUserinfo},
	} {
		if err := tt.policy.CheckWebhook(tt.url); codeOf(err) != tt.code {
			t.Errorf("CheckWebhook(%q) = %v, want the code %q", tt.url, err, tt.code)
		}
	}
}

func codeOf(err error) errcode.Code {
	if e, ok := errors.AsType[*errcode.Error](err); ok {
		return e.Code
	}
	return ""
}
