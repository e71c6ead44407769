package s3

import (
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"godwit/storage"
	"godwit/storage/backend/objstore"
	"godwit/storage/backend/s3/aws"
)

// newCore returns a minio-go client with retries disabled. This package does its own retries, because only it knows
// which ones are safe.
func newCore(cfg Config) (*minio.Core, error) {
	endpoint, err := cfg.endpoint()
	if err != nil {
		return nil, err
	}
	var transport http.RoundTripper = byPriority{lease: newTransport(cfg), other: newTransport(cfg)}
	if cfg.unusable != nil {
		transport = unusable{cfg.unusable}
	}
	if cfg.WrapTransport != nil {
		transport = cfg.WrapTransport(transport)
	}
	transport = objstore.Fenced{Next: transport}
	creds := credentials.NewStaticV4(cfg.Keys.ID, cfg.Keys.Secret, cfg.Keys.Session)
	if cfg.Keys.ID == "" {
		creds = aws.NewCache(cfg.find, aws.Server{Endpoint: cfg.Endpoint, Region: cfg.Region})
	}
	core, err := minio.NewCore(endpoint.Host, &minio.Options{
		Creds:              creds,
		Secure:             endpoint.Scheme == "https",
		Region:             cfg.Region,
		BucketLookupViaURL: cfg.lookup,
		MaxRetries:         1,
		Transport: exchangeTransport{
			unsigned:      cfg.unsigned,
			requesterPays: cfg.requesterPays,
			awaitRenewal:  cfg.AwaitRenewal,
			next: &aws.Transport{
				Base:        transport,
				Ungated:     cfg.holdsState,
				Credentials: creds,
				Renewable:   cfg.Keys.ID == "",
				Refresh:     cfg.refresh,
				Path:        strings.TrimSuffix(endpoint.Path, "/"),
				Region:      cfg.Region,
			},
		},
	})
	if err != nil {
		return nil, &storage.Error{Op: "open", Name: "s3 store", Kind: storage.ErrInvalid, Err: err}
	}
	return core, nil
}

// byPriority is a transport that uses dedicated connections for lease requests, so that they are unaffected when other
// requests are canceled or time out.
type byPriority struct{ lease, other http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (t byPriority) RoundTrip(r *http.Request) (*http.Response, error) {
	if storage.PriorityOf(r.Context()) == storage.PriorityLease {
		return t.lease.RoundTrip(r)
	}
	return t.other.RoundTrip(r)
}

// clockSkew measures the server's clock skew with a HEAD request for the bucket.
func clockSkew(ctx context.Context, core *minio.Core, bucket string) (time.Duration, error) {
	const op = "clock skew"
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	ctx, t := newExchange(ctx, bucket)
	_, err := core.BucketExists(ctx, bucket)
	if skew, known := t.clockSkew(); known {
		return skew, nil
	}
	if err != nil {
		return 0, t.fail(op, bucket, kindRead, err)
	}
	return 0, &storage.Error{Op: op, Name: bucket, Kind: storage.ErrUnsupported}
}
