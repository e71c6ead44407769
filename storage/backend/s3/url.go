package s3

import (
	"net/url"
	"strings"

	"godwit/storage/backend/objstore"
	"godwit/storage/backend/s3/aws"
)

// ParseURL parses a state store URL:
//
//	s3://bucket/prefix?endpoint=http://127.0.0.1:7070&region=us-east-1&addressing=path
//
// The prefix and the query parameters are optional. Unknown or repeated parameters, credentials, a port and a fragment
// are rejected with ErrInvalid. The error never includes the URL.
func ParseURL(raw string) (Config, error) {
	u, err := url.Parse(raw)
	switch {
	case err != nil:
		return Config{}, objstore.Invalid("parse", "store url", "is not a URL")
	case u.Scheme != "s3":
		return Config{}, objstore.Invalid("parse", "store url", "must start with s3://")
	case u.User != nil:
		return Config{}, objstore.Invalid("parse", "store url", "must not contain credentials")
	case u.Port() != "" || strings.HasSuffix(u.Host, ":"):
		return Config{}, objstore.Invalid("parse", "store url", "must not contain a port; specify the server with ?endpoint=")
	case u.Fragment != "" || u.Opaque != "":
		return Config{}, objstore.Invalid("parse", "store url", "must be s3://bucket/prefix")
	}
	if err := ValidateBucket(u.Host); err != nil {
		return Config{}, err
	}
	cfg := Config{Bucket: u.Host, Prefix: strings.TrimSuffix(strings.TrimPrefix(u.Path, "/"), "/")}
	if err := validatePrefix(cfg.Prefix); err != nil {
		return Config{}, err
	}
	return cfg, cfg.query(u.RawQuery)
}

// query sets c's fields from the query string of a store URL.
func (c *Config) query(raw string) error {
	q, err := url.ParseQuery(raw)
	if err != nil {
		return objstore.Invalid("parse", "store url", "has a malformed query")
	}
	for key, values := range q {
		if len(values) != 1 || values[0] == "" {
			return objstore.Invalid("parse", "store url", "has a duplicate or empty query parameter")
		}
		switch key {
		case "endpoint":
			c.Endpoint = values[0]
		case "region":
			c.Region = values[0]
		case "addressing":
			c.Addressing = Addressing(values[0])
		default:
			return objstore.Invalid("parse", "store url", "has an unknown query parameter (expected endpoint, region or addressing)")
		}
	}
	if !aws.IsRegion(c.Region) {
		return objstore.Invalid("parse", "store url", "has a malformed region")
	}
	_, err = c.withDefaults().endpoint()
	return err
}
