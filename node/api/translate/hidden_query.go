package translate

import (
	"cmp"
	"strings"

	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// RedactedEndpoint returns the endpoint for a URL without its query, which may be a secret.
func RedactedEndpoint(url string) *pb.Endpoint { return shortened(url, place.RedactLocation(url)) }

// shortened returns an endpoint for display, given a URL and its redacted form, shown. It sets QueryHidden if redaction
// removed the query string.
func shortened(url, shown string) *pb.Endpoint {
	m := &pb.Endpoint{Url: shown}
	if strings.Contains(url, "?") && !strings.Contains(shown, "?") {
		m.QueryHidden = new(true)
	}
	return m
}

// refuseHiddenQueries is [refuseHiddenQuery] for the endpoints of a transfer.
func refuseHiddenQueries(m *pb.Transfer) *errcode.Error {
	return cmp.Or(
		refuseHiddenQuery("transfer.source", m.GetSource()),
		refuseHiddenQuery("transfer.destination", m.GetDestination()),
		refuseHiddenQuery("transfer.mirrors", m.GetMirrors()...),
	)
}

// refuseHiddenQuery rejects endpoints that were copied from a response with their query redacted. Otherwise a program
// that repeats the download of /file?id=7 would get the content of /file.
func refuseHiddenQuery(field string, endpoints ...*pb.Endpoint) *errcode.Error {
	for _, m := range endpoints {
		if m.GetQueryHidden() && !strings.Contains(m.GetUrl(), "?") {
			return errcode.Invalid(errcode.URLInvalid, field+".url",
				"URL from an API response has a redacted query string; pass the full URL in a new endpoint, or retry the transfer by id")
		}
	}
	return nil
}

// RejectRedactedURL returns an error if url is the stored URL with its query string redacted. The URLs must be compared
// because an update request has no QueryHidden flag.
func RejectRedactedURL(url, stored string) error {
	if shown := RedactedEndpoint(stored); !shown.GetQueryHidden() || shown.GetUrl() != url {
		return nil
	}
	return errcode.Invalid(errcode.URLInvalid, "url",
		"URL is missing the transfer's redacted query string; pass the full URL, or end it with ? to remove the query")
}
