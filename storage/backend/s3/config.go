package s3

import (
	"cmp"
	"context"
	"crypto/x509"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"strings"

	"github.com/minio/minio-go/v7"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/storage/backend/objstore"
	"godwit/storage/backend/s3/aws"
	"godwit/transfer/place"
)

// DefaultEndpoint and DefaultRegion are used if a Config does not specify an endpoint or region.
const (
	DefaultEndpoint = "https://s3.amazonaws.com"
	DefaultRegion   = "us-east-1"
)

// Config specifies where a store is and how to reach it.
type Config struct {
	// Endpoint is "http://host:port" or "https://host", optionally with a path. Empty means [DefaultEndpoint].
	Endpoint string
	// Region is used to sign requests until the server reports a different region for a bucket. Empty means
	// [DefaultRegion].
	Region string
	// Addressing selects path-style or virtual-hosted-style requests.
	Addressing Addressing
	// Bucket and Prefix specify where records are stored. [New] ignores them, because an
	// object's name includes its bucket. Prefix has no leading or trailing slash.
	Bucket, Prefix string
	// Keys are static credentials. If Keys is zero, credentials are looked up as in the AWS CLI.
	Keys Keys
	// AwaitRenewal makes expired credentials fail with ErrUnavailable instead of ErrDenied. It is used for the state
	// store's credentials, which must be renewed before a node can do anything.
	AwaitRenewal bool
	// RootCAs, if not nil, replaces the system roots for HTTPS endpoints.
	RootCAs *x509.CertPool
	// authorities holds the user's certificates among RootCAs in PEM form, for the targets of redirects.
	authorities string
	// Pool provides part buffers. It is required by [New].
	Pool *backend.BufferPool
	// Reserved, if not nil, reports whether "bucket/key" belongs to the state store. Access to such objects fails with
	// ErrDenied, regardless of which version of godwit recorded the transfer.
	Reserved func(name string) bool
	// holdsState marks the state store's client, whose requests bypass the host limiter.
	holdsState bool
	// Observer, if not nil, is notified about connections to Endpoint.
	Observer network.Observer
	// Dial, if not nil, replaces the default TCP dialer.
	Dial func(ctx context.Context, address string) (net.Conn, error)
	// WrapTransport, when not nil, wraps the HTTP transport, for tests and metrics.
	WrapTransport func(http.RoundTripper) http.RoundTripper
	// proxy, find and profiles are set by WithSettings. An [Account] may have its own proxy.
	proxy    place.Network
	find     aws.Finder
	profiles map[string]aws.Profile
	// refresh, dial, unsigned and requesterPays are set from an [Account].
	refresh                 func(context.Context) error
	dial                    func(ctx context.Context, address string) (net.Conn, error)
	unsigned, requesterPays bool
	// unusable, if not nil, makes every request fail with this error.
	unusable error
}

// Addressing specifies where the bucket name appears in a request URL.
type Addressing string

// Addressing styles. The bucket name goes in the URL path or in the host name; AddressAuto chooses based on the
// endpoint.
const (
	AddressAuto    Addressing = ""
	AddressPath    Addressing = "path"
	AddressVirtual Addressing = "virtual"
)

// lookups maps addressing styles to their minio-go equivalents. It includes "auto", which may appear in AWS config
// files.
var lookups = map[Addressing]minio.BucketLookupType{
	AddressAuto:    minio.BucketLookupAuto,
	"auto":         minio.BucketLookupAuto,
	AddressPath:    minio.BucketLookupPath,
	AddressVirtual: minio.BucketLookupDNS,
}

// lookup returns the addressing style for a bucket. Names with underscores or uppercase letters need path style: host
// names cannot contain underscores, and lowercasing the name would address a different bucket.
func (c Config) lookup(_ url.URL, bucket string) minio.BucketLookupType {
	fitsHostName := !strings.Contains(bucket, "_") && bucket == strings.ToLower(bucket)
	if bucket == "" || !fitsHostName {
		return minio.BucketLookupPath
	}
	return lookups[c.Addressing]
}

// Keys are static credentials. They are redacted when printed or logged.
type Keys struct{ ID, Secret, Session string }

// String hides the keys from fmt.
func (Keys) String() string { return "[keys]" }

// GoString hides the keys from %#v.
func (Keys) GoString() string { return "[keys]" }

// LogValue hides the keys from slog.
func (Keys) LogValue() slog.Value { return slog.StringValue("[keys]") }

// WithEnvironment fills in missing settings as the AWS CLI does: from the AWS_* environment variables, then from the
// profile in ~/.aws/config and ~/.aws/credentials.
func (c Config) WithEnvironment() (Config, error) {
	settings, err := aws.LoadSettings()
	if err != nil {
		return c, objstore.Invalid("open", "AWS settings", err.Error())
	}
	return c.WithSettings(settings, aws.Find)
}

// WithSettings fills in missing settings from the AWS settings of a process. find returns the
// credentials of that process.
func (c Config) WithSettings(settings aws.Settings, find aws.Finder) (Config, error) {
	c.Endpoint = cmp.Or(c.Endpoint, settings.Endpoint)
	c.Region = cmp.Or(c.Region, settings.Region)
	c.Addressing = cmp.Or(c.Addressing, Addressing(settings.Addressing))
	c.proxy = network.FromVariables(settings.Proxy)
	c.find = find
	c.profiles = settings.Profiles
	if c.RootCAs == nil && settings.CABundle != nil {
		c.authorities = string(settings.CABundle)
		c.RootCAs = x509.NewCertPool()
		if !c.RootCAs.AppendCertsFromPEM(settings.CABundle) {
			return c, objstore.Invalid("open", "AWS_CA_BUNDLE", "contains no certificate")
		}
	}
	return c, nil
}

func (c Config) withDefaults() Config {
	c.Endpoint = cmp.Or(c.Endpoint, DefaultEndpoint)
	c.Region = cmp.Or(c.Region, DefaultRegion)
	if c.find == nil {
		c.find = aws.Find
	}
	c.Prefix = strings.Trim(c.Prefix, "/")
	return c
}

func (c Config) endpoint() (*url.URL, error) {
	u, err := url.Parse(c.Endpoint)
	switch {
	case err != nil:
		return nil, objstore.Invalid("open", "endpoint", "is not a URL")
	case u.Scheme != "http" && u.Scheme != "https":
		return nil, objstore.Invalid("open", "endpoint", "must start with http:// or https://")
	case u.User != nil:
		return nil, objstore.Invalid("open", "endpoint", "must not contain credentials")
	case u.Hostname() == "":
		return nil, objstore.Invalid("open", "endpoint", "must include a host")
	case u.RawQuery != "" || u.Fragment != "":
		return nil, objstore.Invalid("open", "endpoint", "must contain only a scheme, host, port and path")
	}
	if _, known := lookups[c.Addressing]; !known {
		return nil, objstore.Invalid("open", "addressing style", "must be auto, path or virtual")
	}
	return u, nil
}
