package request

import (
	"cmp"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// BackgroundRetryFor is the retry period for background jobs, and MaxRetryFor is the maximum value of Spec.RetryFor.
const (
	BackgroundRetryFor = 14 * 24 * time.Hour
	MaxRetryFor        = 365 * 24 * time.Hour
)

// RetryPolicy returns the retry policy for a transfer, or for the sync that uses s as its template.
func (s *Spec) RetryPolicy() errcode.RetryPolicy {
	return errcode.RetryPolicy{
		Retries:       s.Retries,
		For:           s.RetryFor,
		Interceptable: s.interceptable(&s.Source, &s.Destination) || s.interceptable(&s.Destination, &s.Source),
	}
}

// interceptable reports whether a captive portal could respond instead of e's server.
func (s *Spec) interceptable(e, other *place.End) bool {
	scheme := e.Scheme()
	// For a bucket, check the URL of its endpoint. Skip this if the other side is a web server, or a login page that it
	// serves over HTTPS would be mistaken for a captive portal in front of the bucket.
	if scheme.HasBuckets() && !other.Scheme().OverHTTP() {
		scheme = place.SchemeOf(cmp.Or(e.Account.S3.Endpoint, scheme.ServerIn(s.Site)))
	}
	authenticated := scheme.TLS && !e.Network.InsecureTLS
	return scheme.OverHTTP() && !authenticated
}
