package request

import (
	"slices"
	"strings"

	"godwit/transfer/place"
)

// WithOptionsOf returns a copy of the upload spec s that uses o's values for the options that can be changed
// mid-upload. These are the options that affect neither the protocol nor the content that the server receives.
func (s *Spec) WithOptionsOf(o *Spec) Spec {
	out := *s
	out.RateLimit = o.RateLimit
	out.RateSchedule = o.RateSchedule
	out.Connections = o.Connections
	out.TotalRate = o.TotalRate
	out.TotalRateKey = o.TotalRateKey
	out.Priority = o.Priority
	out.Cost = o.Cost
	out.Start = o.Start
	out.WhileAttached = o.WhileAttached
	out.Retries = o.Retries
	out.RetryFor = o.RetryFor
	out.Recoverable = o.Recoverable
	out.Resolver = o.Resolver
	out.Webhook = o.Webhook
	out.AttentionTTL = o.AttentionTTL
	out.Labels = o.Labels
	out.Notifications = o.Notifications
	out.Source.Network = o.Source.Network
	out.Destination.Network = o.Destination.Network
	out.Source.HostLimits = o.Source.HostLimits
	out.Destination.HostLimits = o.Destination.HostLimits
	out.IfExists = o.IfExists
	out.Outgoing.RepeatUnsafe = o.Outgoing.RepeatUnsafe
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

// isCredential reports whether h carries credentials. It is stricter than [place.IsCredential], which also matches
// metadata and encryption key headers.
func isCredential(h place.Header) bool {
	return slices.ContainsFunc([]string{"Authorization", "Cookie", "Token", "Api-Key"}, func(end string) bool { return strings.HasSuffix(h.Name, end) })
}
