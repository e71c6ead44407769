package request

import (
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// BackgroundRetryFor is the patience of background work, and MaxRetryFor the greatest that a Spec may have.
const (
	BackgroundRetryFor = 14 * 24 * time.Hour
	MaxRetryFor        = 365 * 24 * time.Hour
)

// Patience returns the retry rule of a transfer, or of the sync whose template s is.
func (s *Spec) Patience() errcode.Patience {
	return errcode.Patience{
		Retries:       s.Retries,
		For:           s.RetryFor,
		Interceptable: interceptable(&s.Source) || interceptable(&s.Destination),
	}
}

// interceptable reports whether a portal can respond in place of the server of an end.
func interceptable(e *place.End) bool {
	scheme := e.Scheme()
	return scheme.OverHTTP() && (e.Network.InsecureTLS || !scheme.TLS)
}
