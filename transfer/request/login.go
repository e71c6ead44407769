package request

import (
	"crypto/sha256"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"godwit/transfer/namespace"
	"godwit/transfer/place"
)

// Login identifies the credentials that a transfer uses for a server. The zero value represents anonymous requests. A
// weak password could be brute-forced from a Login, so it must not leave the process.
type Login [16]byte

// Login identifies the credentials that the transfer uses for the host given by [Spec.HostKey]. Servers count requests
// per set of credentials, so transfers with the same Login share a rate limit.
func (s *Spec) Login() Login {
	end := s.limitedEnd()
	ns := namespace.Of(s.ID)
	var parts []string
	for _, h := range end.Headers {
		if place.IsCredential(h.Name) {
			parts = append(parts, "header "+strings.ToLower(h.Name)+" "+h.Value)
		}
	}
	if end.Network.Certificate != "" {
		parts = append(parts, "certificate "+end.Network.Certificate)
	}
	switch {
	case end.Account.Remote != "":
		parts = append(parts, "remote "+namespace.Qualify(ns, end.Account.Remote))
	case end.Scheme().HasBuckets() && !end.Account.S3.Unsigned:
		parts = append(parts, "profile "+end.Account.S3.Profile, "endpoint "+end.Account.S3.Endpoint)
	case len(parts) > 0:
	case end.Scheme().Repositories && ns == namespace.Default:
		parts = append(parts, "the token of the node")
	case hasCredentialInQuery(end): // signatures differ from file to file, but the signer does not
		parts = append(parts, "queries of "+ns)
	default:
		return Login{}
	}
	slices.Sort(parts)
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", parts))
	return Login(sum[:])
}

func hasCredentialInQuery(end *place.End) bool {
	_, query, found := strings.Cut(end.URL(), "?")
	if !found || !end.Scheme().TakesHTTPOptions() {
		return false
	}
	parameters, _ := url.ParseQuery(query) // the valid parameters are returned even on error
	for name := range parameters {
		if place.IsCredential(name) || name == "sig" { // as in Azure shared access signatures
			return true
		}
	}
	return false
}
