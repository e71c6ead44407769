package request

import (
	"slices"
	"strings"

	"godwit/transfer/place"
)

// WithOptionsOf returns a copy of the upload spec s, with the options that may change during a
// session taken from o. An option may change if it affects neither the protocol nor the content
// that the server receives.
func (s *Spec) WithOptionsOf(o *Spec) Spec {
	out := *s
	out.RateLimit, out.RateSchedule, out.Connections = o.RateLimit, o.RateSchedule, o.Connections
	out.TotalRate, out.TotalRateKey = o.TotalRate, o.TotalRateKey
	out.Priority, out.Cost, out.Start, out.WhileAttached = o.Priority, o.Cost, o.Start, o.WhileAttached
	out.Retries, out.Recoverable, out.Resolver, out.AttentionTTL = o.Retries, o.Recoverable, o.Resolver, o.AttentionTTL
	out.Labels, out.Notifications = o.Labels, o.Notifications
	out.Source.Network = o.Source.Network
	out.Destination.Network = o.Destination.Network
	out.IfExists, out.Outgoing.RepeatUnsafe = o.IfExists, o.Outgoing.RepeatUnsafe
	if differInCredentialsOnly(s.Destination.Headers, o.Destination.Headers) {
		out.Destination.Headers = o.Destination.Headers
	}
	if differInCredentialsOnly(s.Source.Headers, o.Source.Headers) {
		out.Source.Headers = o.Source.Headers
	}
	return out
}

func differInCredentialsOnly(a, b []place.Header) bool {
	return slices.Equal(slices.DeleteFunc(slices.Clone(a), isCredential), slices.DeleteFunc(slices.Clone(b), isCredential))
}

// isCredential is stricter than [remote.IsCredential], which also matches metadata and encryption keys.
func isCredential(h place.Header) bool {
	return slices.ContainsFunc([]string{"Authorization", "Cookie", "Token", "Api-Key"}, func(end string) bool { return strings.HasSuffix(h.Name, end) })
}
