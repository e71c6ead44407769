package openssh

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"strconv"
	"strings"
)

// canonicalizes reports whether CanonicalizeHostname is on.
func (s *search) canonicalizes() bool {
	return s.isOn("canonicalizehostname") || strings.EqualFold(s.value("canonicalizehostname"), "always")
}

// canonicalName returns the host name after applying the HostName and CanonicalizeHostname directives. Canonicalization
// appends the first domain in CanonicalDomains under which the name resolves.
func (s *search) canonicalName() (string, error) {
	name := strings.ToLower(s.hostName())
	if _, err := netip.ParseAddr(name); err == nil || !s.canonicalizes() {
		return name, nil
	}
	proxy := cmp.Or(s.value("proxyjump"), s.value("proxycommand"), "none")
	if !strings.EqualFold(proxy, "none") && !strings.EqualFold(s.value("canonicalizehostname"), "always") {
		return name, nil
	}
	if absolute, found := strings.CutSuffix(name, "."); found {
		return absolute, nil
	}
	maxDots, err := strconv.Atoi(cmp.Or(s.value("canonicalizemaxdots"), "1"))
	if err != nil {
		return "", errors.New("CanonicalizeMaxDots must be a number")
	}
	if strings.Count(name, ".") > maxDots {
		return name, nil
	}
	for _, domain := range words(strings.Join(s.found["canonicaldomains"], " ")) {
		if strings.EqualFold(domain, "none") {
			break
		}
		if s.config.env == nil {
			return "", errors.New("CanonicalDomains is not allowed here; use HostName")
		}
		if full := name + "." + strings.ToLower(strings.TrimSuffix(domain, ".")); s.config.env.Resolves(full + ".") {
			return full, nil
		}
	}
	if s.value("canonicalizefallbacklocal") != "" && !s.isOn("canonicalizefallbacklocal") {
		return "", fmt.Errorf("host %s not found in CanonicalDomains, and CanonicalizeFallbackLocal is off", name)
	}
	return name, nil
}
