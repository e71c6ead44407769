package s3

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"godwit/storage"
	"godwit/storage/backend"
)

// Site returns a string that identifies c's server and how to address it, without any credentials. It is the endpoint
// URL with the region and addressing style as query parameters. For AWS, the endpoint is omitted.
func (c Config) Site() string {
	c = c.withDefaults()
	if c.Endpoint == DefaultEndpoint {
		c.Endpoint = ""
	}
	query := url.Values{"region": {c.Region}}
	if c.Addressing != AddressAuto {
		query.Set("addressing", string(c.Addressing))
	}
	return c.Endpoint + "?" + query.Encode()
}

// at returns a copy of c configured for the server that site identifies.
func (c Config) at(site string) (Config, error) {
	endpoint, query, _ := strings.Cut(site, "?")
	c.Endpoint = endpoint
	c.Region = ""
	c.Addressing = AddressAuto
	if err := c.query(query); err != nil {
		return c, err
	}
	return c.withDefaults(), nil
}

// Site implements [backend.PartWriter].
func (s *Backend) Site() string { return s.cfg.Site() }

// At returns the backend for a site. It never fails; if site is invalid, the backend's requests fail instead.
func (s *Backend) At(site string) *Backend {
	if site == s.Site() {
		return s
	}
	if known, ok := s.sites.Load(site); ok {
		return known.(*Backend)
	}
	cfg, err := s.cfg.at(site)
	var other *Backend
	if err == nil {
		other, err = New(cfg)
	}
	if err != nil {
		other = Unusable(s.pool, err)
	}
	known, _ := s.sites.LoadOrStore(site, other)
	return known.(*Backend)
}

// Unusable returns a store whose requests all fail with the configuration error err.
func Unusable(pool *backend.BufferPool, err error) *Backend {
	return failing(Config{Pool: pool}, fmt.Errorf("invalid AWS_ENDPOINT_URL or other AWS setting: %w", err))
}

// failingWith returns a backend whose requests all fail with err. Its Site method returns the same value as that of s,
// because a transfer saves the value and may use it later with other credentials.
func (s *Backend) failingWith(err error) *Backend {
	return failing(Config{Pool: s.pool, Endpoint: s.cfg.Endpoint, Region: s.cfg.Region, Addressing: s.cfg.Addressing}, err)
}

func failing(cfg Config, err error) *Backend {
	cfg.Keys = Keys{ID: "none", Secret: "none"}
	cfg.unusable = &storage.Error{Op: "open", Name: "s3 store", Kind: storage.ErrInvalid, Err: err}
	objects, openErr := New(cfg)
	if openErr != nil {
		panic(openErr) // unreachable: the settings are defaults or come from an open store
	}
	return objects
}

type unusable struct{ err error }

// RoundTrip implements [http.RoundTripper].
func (u unusable) RoundTrip(*http.Request) (*http.Response, error) { return nil, u.err }
