package request

import (
	"cmp"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// BackgroundRetryFor is the patience of background work, and MaxRetryFor the greatest that a Spec may have.
const (
	BackgroundRetryFor = 14 * 24 * time.Hour
	MaxRetryFor        = 365 * 24 * time.Hour
)

// RetryPolicy returns the retry rule of a transfer, or of the sync whose template s is.
func (s *Spec) RetryPolicy() errcode.RetryPolicy {
	return errcode.RetryPolicy{
		Retries:       s.Retries,
		For:           s.RetryFor,
		Interceptable: s.interceptable(&s.Source, &s.Destination) || s.interceptable(&s.Destination, &s.Source),
	}
}

// interceptable reports whether a portal can respond in place of the server of an end.
func (s *Spec) interceptable(e, other *place.End) bool {
	scheme := e.Scheme()
	// A web server at the other end decides alone, or a login page over HTTPS would count as a portal's.
	if scheme.HasBuckets() && !other.Scheme().OverHTTP() {
		scheme = place.SchemeOf(cmp.Or(e.Account.S3.Endpoint, scheme.ServerIn(s.Site)))
	}
	return scheme.OverHTTP() && (e.Network.InsecureTLS || !scheme.TLS)
}
