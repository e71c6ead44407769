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

// DefaultEndpoint and DefaultRegion are used where a Config names none.
const (
	DefaultEndpoint = "https://s3.amazonaws.com"
	DefaultRegion   = "us-east-1"
)

// Config specifies where a store is and how to reach it.
type Config struct {
	// Endpoint is "http://host:port" or "https://host", perhaps with a path; empty
	// means [DefaultEndpoint].
	Endpoint string
	// Region is used to sign requests until the server names a different region for a bucket. Empty
	// means [DefaultRegion].
	Region string
	// Addressing selects how requests name the bucket.
	Addressing Addressing
	// Bucket and Prefix specify where records are stored. [New] ignores them, because an
	// object's name includes its bucket. Prefix has no leading or trailing slash.
	Bucket, Prefix string
	// Keys are fixed credentials. If Keys is zero, credentials are looked up as in the AWS command
	// line.
	Keys Keys
	// AwaitRenewal reports expired credentials as ErrUnavailable instead of ErrDenied. It is for
	// the credentials of the state store, which must be renewed before a node can do anything.
	AwaitRenewal bool
	// RootCAs replace the system's roots for https endpoints when not nil.
	RootCAs *x509.CertPool
	// Pool gives memory for parts; required by [New].
	Pool *backend.BufferPool
	// Reserved, if not nil, reports whether "bucket/key" belongs to the state store. Such objects
	// are refused with ErrDenied, regardless of which version of godwit recorded the transfer.
	Reserved func(name string) bool
	// holdsState marks the client of the state store, whose requests pass no gate.
	holdsState bool
	// Observer, when not nil, sees the connections to Endpoint.
	Observer network.Observer
	// Dial, when not nil, replaces TCP.
	Dial func(ctx context.Context, address string) (net.Conn, error)
	// WrapTransport, when not nil, wraps the HTTP transport, for tests and metrics.
	WrapTransport func(http.RoundTripper) http.RoundTripper
	// proxy, find and profiles are set by WithSettings. An [Account] may have its own proxy.
	proxy    place.Network
	find     aws.Finder
	profiles map[string]aws.Profile
	// refresh, dial, unsigned and requesterPays are those of an [Account].
	refresh                 func(context.Context) error
	dial                    func(ctx context.Context, address string) (net.Conn, error)
	unsigned, requesterPays bool
	// unusable, when not nil, is the error of every request.
	unusable error
}

// Addressing is a way to name the bucket in a request.
type Addressing string

// The addressing styles: the bucket is in the path, in the host name, or wherever the endpoint is
// known to expect it.
const (
	AddressAuto    Addressing = ""
	AddressPath    Addressing = "path"
	AddressVirtual Addressing = "virtual"
)

// lookups maps addressing styles to the corresponding values of minio-go. It includes "auto", which
// may appear in the AWS files.
var lookups = map[Addressing]minio.BucketLookupType{
	AddressAuto:    minio.BucketLookupAuto,
	"auto":         minio.BucketLookupAuto,
	AddressPath:    minio.BucketLookupPath,
	AddressVirtual: minio.BucketLookupDNS,
}

// lookup returns where a request names a bucket. A host name has no underscore, and without its
// capitals a name would be that of another bucket.
func (c Config) lookup(_ url.URL, bucket string) minio.BucketLookupType {
	if bucket == "" || strings.Contains(bucket, "_") || bucket != strings.ToLower(bucket) {
		return minio.BucketLookupPath
	}
	return lookups[c.Addressing]
}

// Keys are credentials. They print as a placeholder.
type Keys struct{ ID, Secret, Session string }

// String hides the keys from fmt.
func (Keys) String() string { return "[keys]" }

// GoString hides the keys from %#v.
func (Keys) GoString() string { return "[keys]" }

// LogValue hides the keys from slog.
func (Keys) LogValue() slog.Value { return slog.StringValue("[keys]") }

// WithEnvironment fills in missing settings as the AWS command line does: from the variables
// AWS_*, then from the profile in ~/.aws/config and ~/.aws/credentials.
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
