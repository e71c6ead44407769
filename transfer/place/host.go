package place

import (
	"errors"
	"net/netip"
	"strconv"
	"strings"

	"golang.org/x/net/idna"

	"godwit/transfer/chars"
	"godwit/transfer/errcode"
)

// Maximum name lengths in bytes (RFC 1035, section 2.3.4).
const (
	maxHost  = 253
	maxLabel = 63
)

// NormalizeServer returns the canonical form of a host, or of host:port, outside a URL.
func NormalizeServer(server string) (string, *errcode.Error) {
	return normalizeAuthority("", server, "")
}

// normalizeAuthority returns host, or host:port if the port is not the scheme's default.
func normalizeAuthority(scheme, authority, field string) (string, *errcode.Error) {
	host, port, ok := splitPort(authority)
	if !ok {
		return "", errcode.Invalid(errcode.URLHost, field, "malformed host or port in URL")
	}
	host, err := normalizeHost(host, field)
	if err != nil {
		return "", err
	}
	if port == "" {
		return host, nil
	}
	n, ok := portNumber(port)
	if !ok {
		return "", errcode.Invalid(errcode.URLHost, field, "port must be a number between 1 and 65535")
	}
	if n == SchemeNamed(scheme).Port {
		return host, nil
	}
	return concat(authority, host, ":", strings.TrimLeft(port, "0")), nil
}

// splitPort splits at the colon after the host; brackets stay with the host.
func splitPort(authority string) (host, port string, ok bool) {
	if strings.HasPrefix(authority, "[") {
		end := strings.IndexByte(authority, ']')
		if end < 0 {
			return "", "", false
		}
		host := authority[:end+1]
		rest := authority[end+1:]
		return host, strings.TrimPrefix(rest, ":"), rest == "" || rest[0] == ':'
	}
	host, port, _ = strings.Cut(authority, ":")
	return host, port, true
}

func portNumber(s string) (int, bool) {
	n, err := strconv.ParseUint(s, 10, 16)
	return int(n), err == nil && n > 0
}

// normalizeHost returns the canonical form of a name or an address. All other code, including the
// egress check, works on this form.
func normalizeHost(host, field string) (string, *errcode.Error) {
	bad := func(why string) (string, *errcode.Error) {
		return "", errcode.Invalid(errcode.URLHost, field, "host in URL %s", why)
	}
	if strings.HasPrefix(host, "[") {
		addr, err := netip.ParseAddr(strings.Trim(host, "[]"))
		if err != nil || !addr.Is6() {
			return bad("is not a valid IPv6 address")
		}
		if addr.Zone() != "" {
			return bad("has an IPv6 zone, which is not supported")
		}
		return "[" + addr.String() + "]", nil
	}
	if strings.Contains(host, "%") {
		return bad("must not be percent-encoded")
	}
	host, ok := mapName(host)
	if !ok {
		return bad("is not a valid name")
	}
	if !endsInNumber(host) {
		return host, nil
	}
	addr, ok := parseIPv4(host)
	if !ok {
		return bad("is not a valid IPv4 address")
	}
	return addr.String(), nil
}

// mapName maps a name to lower-case ASCII without a trailing dot. Full-width and other
// compatibility characters are mapped to their plain equivalents (UTS 46), so that they cannot hide
// an address.
func mapName(host string) (string, bool) {
	if !isASCII(host) || strings.Contains(strings.ToLower(host), "xn--") {
		mapped, err := lookupProfile().ToASCII(host)
		if err != nil {
			return "", false
		}
		host = mapped
	}
	host = strings.TrimSuffix(strings.ToLower(host), ".")
	if host == "" || len(host) > maxHost {
		return "", false
	}
	for label := range strings.SplitSeq(host, ".") {
		if !validLabel(label) {
			return "", false
		}
	}
	return host, true
}

// lookupProfile is a strict idna.Lookup that rejects every name that DNS could not resolve.
func lookupProfile() *idna.Profile {
	return idna.New(idna.MapForLookup(), idna.Transitional(false), idna.BidiRule(),
		idna.CheckJoiners(true), idna.StrictDomainName(true))
}

// validLabel accepts underscores, which RFC 1123 forbids but private names use.
func validLabel(label string) bool {
	if label == "" || len(label) > maxLabel {
		return false
	}
	if label[0] == '-' || label[len(label)-1] == '-' {
		return false
	}
	return chars.Only(label, "-_") && label == strings.ToLower(label)
}

func isASCII(s string) bool {
	return !strings.ContainsFunc(s, func(r rune) bool { return r >= 0x80 })
}

// endsInNumber reports whether resolvers may interpret a name as an IPv4 address (WHATWG URL, "ends
// in a number checker").
func endsInNumber(host string) bool {
	last := host[strings.LastIndexByte(host, '.')+1:]
	if strings.Trim(last, "0123456789") == "" {
		return true
	}
	_, ok := ipv4Number(last)
	return ok
}

// parseIPv4 parses all forms of IPv4 addresses that C libraries accept: one to four decimal, octal
// or hexadecimal numbers, of which the last fills the remaining bytes (WHATWG URL, "IPv4 parser").
// This removes an ambiguity: one resolver reads 0177.1 as 127.0.0.1, while another looks it up in
// DNS.
func parseIPv4(host string) (netip.Addr, bool) {
	dots := strings.Count(host, ".")
	if dots > 3 {
		return netip.Addr{}, false
	}
	var sum uint64
	for i := range dots + 1 {
		var part string
		part, host, _ = strings.Cut(host, ".")
		n, ok := ipv4Number(part)
		width := 1
		if i == dots {
			width = 4 - dots
		}
		if !ok || n >= 1<<(8*width) {
			return netip.Addr{}, false
		}
		sum = sum<<(8*width) | n
	}
	return netip.AddrFrom4([4]byte{byte(sum >> 24), byte(sum >> 16), byte(sum >> 8), byte(sum)}), true
}

// ipv4Number parses one number. A value that is too large still counts as a number.
func ipv4Number(s string) (uint64, bool) {
	base := 10
	switch {
	case strings.HasPrefix(s, "0x"), strings.HasPrefix(s, "0X"):
		s = s[2:]
		base = 16
	case len(s) >= 2 && s[0] == '0':
		s = s[1:]
		base = 8
	}
	if s == "" {
		// "0x" alone is zero.
		return 0, base == 16
	}
	if strings.ContainsAny(s, "+-_") {
		return 0, false
	}
	n, err := strconv.ParseUint(s, base, 64)
	return n, err == nil || errors.Is(err, strconv.ErrRange)
}
