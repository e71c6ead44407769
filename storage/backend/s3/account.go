package s3

import (
	"cmp"
	"context"
	"crypto/x509"
	"fmt"
	"net"
	"net/url"
	"path"

	"godwit/internal/network"
	"godwit/internal/textfile"
	"godwit/storage/backend/s3/aws"
	"godwit/transfer/place"
)

// Account holds the settings for a transfer's source or destination that override the store's settings.
type Account struct {
	place.S3
	// Find returns the account's own credentials. If Find is nil, the credentials of the profile or
	// of the store are used.
	Find aws.Finder
	// Refresh, if not nil, is called before Find after the server rejects the credentials.
	Refresh func(context.Context) error
	// Authorities holds CA certificates in PEM form that are trusted in addition to the store's.
	Authorities string
	// Proxy, if not zero, overrides the proxy environment variables and applies to every server.
	Proxy place.Network
	// Dial, if not nil, opens connections to the server.
	Dial func(ctx context.Context, address string) (net.Conn, error)
}

// As returns a new Backend that uses the account's settings, falling back to those of s. The result is usable even if s
// is misconfigured, provided that the account has its own endpoint and credentials.
func (s *Backend) As(a Account) (*Backend, error) {
	cfg := s.cfg
	ownIdentity := a.Find != nil || a.Unsigned
	selfContained := a.Endpoint != "" && ownIdentity
	if cfg.unusable != nil && !selfContained {
		return s, nil
	}
	cfg.unusable = nil
	cfg.requesterPays = a.RequesterPays
	cfg.unsigned = a.Unsigned
	cfg.dial = a.Dial
	cfg.AwaitRenewal = cfg.AwaitRenewal && !ownIdentity && a.Profile == ""
	if a.Profile != "" {
		if err := cfg.useProfile(a.Profile); err != nil {
			return nil, err
		}
	}
	if a.Endpoint != "" {
		cfg.useEndpoint(a.Endpoint)
		if ownIdentity {
			cfg.Region = ""
			cfg.Addressing = AddressAuto
		}
	}
	cfg.Region = cmp.Or(a.Region, cfg.Region)
	cfg.Addressing = cmp.Or(Addressing(a.Addressing), cfg.Addressing)
	switch {
	case a.Unsigned:
		cfg.Keys = Keys{}
		cfg.find = func(context.Context, aws.Server) (aws.Credentials, error) { return aws.Credentials{}, nil }
	case a.Find != nil:
		cfg.Keys = Keys{}
		cfg.find = a.Find
		cfg.refresh = a.Refresh
	}
	if a.Authorities != "" {
		cfg.RootCAs, _ = network.WithAuthorities(cfg.RootCAs, a.Authorities) // invalid certificates are skipped
		cfg.authorities += "\n" + a.Authorities
	}
	cfg.proxy = cmp.Or(a.Proxy, cfg.proxy)
	return New(cfg)
}

// useProfile replaces the server and credentials with those of a profile in the AWS config files.
func (c *Config) useProfile(name string) error {
	if c.profiles == nil { // the command that supplied the AWS files is not running
		c.Keys = Keys{}
		c.find = func(context.Context, aws.Server) (aws.Credentials, error) {
			return aws.Credentials{}, &aws.CredentialsError{
				Message:   "no running command provides the AWS profile for this transfer; run the original command again",
				Temporary: true,
			}
		}
		return nil
	}
	p, found := c.profiles[name]
	if !found {
		return fmt.Errorf("profile %q not found in the AWS config files", name)
	}
	c.Endpoint = p.Endpoint
	c.Region = p.Region
	c.Addressing = Addressing(p.Addressing)
	if p.CABundle != "" {
		bundle, err := textfile.ReadFile(p.CABundle)
		c.authorities = string(bundle)
		c.RootCAs = x509.NewCertPool()
		if err != nil || !c.RootCAs.AppendCertsFromPEM(bundle) {
			return fmt.Errorf("ca_bundle of profile %q contains no readable certificate", name)
		}
	}
	find := c.find
	c.Keys = Keys{}
	c.find = func(ctx context.Context, server aws.Server) (aws.Credentials, error) {
		server.Profile = name
		return find(ctx, server)
	}
	return nil
}

// useEndpoint switches c to a different endpoint. The state store's objects must stay inaccessible, because the new
// address may lead to the same server. Since the endpoint's path may already include the bucket name, each object name
// is checked both with and without that path.
func (c *Config) useEndpoint(endpoint string) {
	c.Endpoint = endpoint
	if u, err := url.Parse(endpoint); err == nil && c.Reserved != nil {
		reserved := c.Reserved
		c.Reserved = func(name string) bool { return reserved(name) || reserved(path.Join("/", u.Path, name)[1:]) }
	}
}
