package request

import (
	"encoding/base64"
	"encoding/json"
	"slices"
	"strings"

	"godwit/transfer/place"
)

// RenewedBy returns a copy of s with its tokens, passwords and URL signatures updated from o, a repeat of the same
// request. Credentials that belong to another user or would select a different file are ignored.
func (s *Spec) RenewedBy(o *Spec) Spec {
	out := *s
	if s.CreatedBy == o.CreatedBy {
		out.Source = renewed(s.Source, o.Source)
		out.Destination = renewed(s.Destination, o.Destination)
	}
	return out
}

func renewed(end, next place.End) place.End {
	if place.IsRenewal(end.URL(), next.URL()) {
		end.Place = next.Place
	}
	if end.UserKey() == next.UserKey() && slices.EqualFunc(end.Headers, next.Headers, renewsHeader) {
		end.Headers = next.Headers
	}
	return end
}

func renewsHeader(a, b place.Header) bool {
	return a == b || (a.Name == b.Name && isCredential(a) && tokenSubject(a.Value) == tokenSubject(b.Value))
}

// tokenSubject returns the user of a JSON Web Token without verifying it, or "" for any other token.
func tokenSubject(token string) string {
	parts := strings.Split(token, ".")
	if len(parts) != 3 {
		return ""
	}
	var claims struct {
		Subject json.RawMessage `json:"sub"`
	}
	payload, err := base64.RawURLEncoding.DecodeString(parts[1])
	if err != nil || json.Unmarshal(payload, &claims) != nil {
		return ""
	}
	return string(claims.Subject)
}
