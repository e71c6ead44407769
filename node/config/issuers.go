package config

import (
	"cmp"
	"maps"
	"net"
	"net/url"
	"slices"

	"godwit/transfer/request"
)

// Issuer is an OpenID Connect provider whose tokens the API accepts.
type Issuer struct {
	// URL is the value of the claim "iss". The keys are found by discovery below this URL, unless
	// KeysFile has them as a JSON Web Key Set.
	URL      string `yaml:"url"`
	KeysFile string `yaml:"keys-file"`
	// Audience lists the accepted values of the claim "aud". A token needs one of them.
	Audience Audiences `yaml:"audience"`
	// GroupsClaim is the claim with the subject's groups, "groups" by default. Dots select a nested claim.
	GroupsClaim string `yaml:"groups-claim"`
	// CAFile holds the CA certificates to use for discovery instead of the system's. TokenFile holds a bearer token for
	// discovery, which Kubernetes requires.
	CAFile    string `yaml:"ca-file"`
	TokenFile string `yaml:"token-file"`
}

// Audiences is written as a list or as a single string, which may contain commas.
type Audiences []string

// IsProtectedURL reports whether the responses from a URL are safe from tampering on the network,
// which is true for https URLs and for http URLs of this machine.
func IsProtectedURL(raw string) bool {
	u, err := url.Parse(raw)
	if err != nil || u.Host == "" || u.User != nil {
		return false
	}
	isLocalHTTP := u.Scheme == "http" && IsLoopback(net.JoinHostPort(u.Hostname(), "0"))
	return u.Scheme == "https" || isLocalHTTP
}

func (c *Config) checkIssuers() error {
	if len(c.Issuers) > 0 && c.APITokenFile == "" {
		return Errorf("issuers", "requires api-token-file, which enables API authentication")
	}
	c.Issuers = maps.Clone(c.Issuers)
	names := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(c.Issuers)) {
		issuer := c.Issuers[name]
		key := "issuers." + name
		switch {
		case request.CheckID(name) != nil:
			return Errorf(key, "name must contain only letters, digits, dots, hyphens and underscores")
		case issuer.URL == "":
			return Errorf(key+".url", "is required")
		case issuer.KeysFile == "" && !IsProtectedURL(issuer.URL):
			return Errorf(key+".url", "must be an https URL unless keys-file is set")
		case names[issuer.URL] != "":
			return Errorf(key+".url", "is already used by issuer %s", names[issuer.URL])
		case len(issuer.Audience) == 0 || slices.Contains(issuer.Audience, ""):
			return Errorf(key+".audience", "is required to reject tokens issued for other services")
		case issuer.KeysFile != "" && issuer.CAFile+issuer.TokenFile != "":
			return Errorf(key+".keys-file", "cannot be used with ca-file or token-file")
		}
		issuer.GroupsClaim = cmp.Or(issuer.GroupsClaim, "groups")
		names[issuer.URL] = name
		c.Issuers[name] = issuer
	}
	return nil
}
