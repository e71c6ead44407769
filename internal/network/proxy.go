package network

import (
	"cmp"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/net/http/httpproxy"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// CheckProxy returns an error if the policy denies the proxy's IP address. Host names are checked later, on each dial.
func CheckProxy(p Policy, raw string) error {
	u, e := parseProxy(raw)
	if e != nil {
		return e
	}
	if u == nil {
		return nil
	}
	addr, err := netip.ParseAddr(u.Hostname())
	port, _ := strconv.ParseUint(proxyPort(u), 10, 16)
	if err != nil {
		return nil
	}
	return p.CheckAddr(netip.AddrPortFrom(addr, uint16(port)))
}

// proxyPort returns the proxy's port, or the default port for its scheme.
func proxyPort(u *url.URL) string {
	return cmp.Or(u.Port(), map[string]string{"http": "80", "https": "443", "socks5": "1080"}[u.Scheme])
}

// proxySetting returns the proxy configured for a URL scheme, or "" if there is none.
func proxySetting(n place.Network, scheme string) string {
	if n.Proxy != "" {
		return n.Proxy
	}
	switch place.SchemeNamed(scheme).Proxy {
	case place.HTTPProxy:
		return n.HTTPProxy
	case place.HTTPSProxy:
		return n.HTTPSProxy
	case place.FTPProxy:
		return n.FTPProxy
	case place.SFTPProxy:
		return n.SFTPProxy
	}
	return ""
}

// proxyOf returns the proxy to use for u, or nil if there is none.
func proxyOf(n place.Network, u *url.URL) (*url.URL, *errcode.Error) {
	raw := proxySetting(n, u.Scheme)
	if raw == "" {
		return nil, nil
	}
	// Also accept spaces as separators, and ignore trailing dots in host names.
	noProxy := strings.NewReplacer(" ", ",", ".,", ",", ". ", ",").Replace(n.NoProxy + ",")
	judge := httpproxy.Config{HTTPProxy: "proxy", HTTPSProxy: "proxy", NoProxy: n.NoProxy + "," + noProxy}
	// Package httpproxy supports only http and https, so map other schemes to one of these.
	scheme := place.SchemeNamed(u.Scheme)
	used, err := judge.ProxyFunc()(&url.URL{Scheme: cmp.Or(scheme.Over, "https"), Host: u.Host})
	// An explicitly configured proxy is used even for localhost, but one from the environment is not.
	proxiesLocalHost := n.Proxy != "" && isLocal(u.Hostname()) && !excluded(noProxy, u.Hostname())
	if err != nil || (used == nil && !proxiesLocalHost) {
		return nil, nil
	}
	proxy, e := parseProxy(raw)
	if e != nil && n.Proxy == "" {
		e.Message = "check the environment variables " + proxyVariables[scheme.Proxy] + " and all_proxy: " + e.Message
	}
	return proxy, e
}

// proxyVariables maps each proxy setting to its environment variable.
var proxyVariables = map[place.Proxy]string{
	place.HTTPProxy:  "http_proxy",
	place.HTTPSProxy: "https_proxy",
	place.FTPProxy:   "ftp_proxy",
	place.SFTPProxy:  "sftp_proxy",
}

func isLocal(host string) bool {
	a, err := netip.ParseAddr(host)
	return host == "localhost" || (err == nil && a.Unmap().IsLoopback())
}

// excluded reports whether the noProxy list contains "*" or an exact match for host.
func excluded(noProxy, host string) bool {
	return slices.ContainsFunc(strings.Split(noProxy, ","), func(s string) bool {
		s = strings.TrimSpace(s)
		return s == "*" || strings.EqualFold(s, host)
	})
}

// parseProxy parses a proxy URL, or returns nil if raw is empty. Like other tools, it treats host:port as an HTTP proxy.
func parseProxy(raw string) (*url.URL, *errcode.Error) {
	if raw == "" {
		return nil, nil
	}
	if !strings.Contains(raw, "://") {
		raw = "http://" + raw
	}
	raw, login := cutProxyLogin(raw)
	u, err := url.Parse(raw)
	if err != nil || u.Hostname() == "" {
		return nil, badNetwork("invalid proxy: expected [http://][NAME:PASSWORD@]HOST:PORT; percent-encode special characters")
	}
	switch u.Scheme {
	case "http", "https":
	case "socks5", "socks5h", "socks":
		u.Scheme = "socks5" // names are always resolved by the proxy
	default:
		return nil, badNetwork("proxy must be an http, https or socks5 URL")
	}
	return &url.URL{Scheme: u.Scheme, User: login, Host: u.Host}, nil
}

// cutProxyLogin splits the credentials, if any, from a proxy URL. Like curl, and unlike net/url, it accepts unescaped credentials
// such as CORP\bob:100%.
func cutProxyLogin(raw string) (string, *url.Userinfo) {
	scheme, rest, _ := strings.Cut(raw, "://")
	authority := rest[:strings.IndexAny(rest+"/", "/?#")]
	login, _, found := strings.CutLast(authority, "@")
	if !found {
		return raw, nil
	}
	raw = scheme + "://" + strings.TrimPrefix(rest, login+"@")
	name, password, hasPassword := strings.Cut(login, ":")
	if !hasPassword {
		return raw, url.User(place.DecodeEscapes(name))
	}
	return raw, url.UserPassword(place.DecodeEscapes(name), place.DecodeEscapes(password))
}

// ProxyWithoutLogin returns the URL of a proxy without its user and password, or "" if the URL is invalid.
func ProxyWithoutLogin(raw string) string {
	u, _ := parseProxy(raw)
	if u == nil {
		return ""
	}
	u.User = nil
	return u.String()
}
