package request

import (
	"strings"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// fetchIntoStore turns an upload into a download if its source is in a store and its destination is
// an S3 object. The node then fetches the source as it would from a server.
func fetchIntoStore(s *Spec) *errcode.Error {
	if s.Direction != Upload || !place.SchemeOf(s.Source).IsStore() || !place.SchemeOf(s.Destination).HasBuckets() {
		return nil
	}
	if err := checkInPlace(s); err != nil {
		return err
	}
	if s.Outgoing.needsHTTP() {
		return errcode.Invalid(errcode.Field, "upload", "protocols, forms and idempotency keys apply only to uploads to http:// and https:// URLs")
	}
	s.Direction, s.Outgoing = Download, Outgoing{Spooled: s.Outgoing.Spooled}
	return nil
}

// checkStoredSource refuses options that would have no effect on a source in a store.
func checkStoredSource(s *Spec) *errcode.Error {
	if s.Direction != Download || !place.SchemeOf(s.Source).IsStore() {
		return nil
	}
	switch {
	case s.Source == s.Destination && s.SourceAccount.S3.SameServer(s.DestinationAccount.S3):
		return errcode.Invalid(errcode.DestInvalid, "destination", "source and destination are the same")
	case s.Method != "" && s.Method != "GET":
		return errcode.Invalid(errcode.Method, "method", "a method applies only to http:// and https:// URLs")
	case len(s.Mirrors) > 0:
		return errcode.Invalid(errcode.Field, "mirrors", "a source in a folder or in S3 cannot have mirrors")
	}
	for _, h := range s.Headers {
		if !strings.EqualFold(h.Name, "Content-Type") {
			return errcode.Invalid(errcode.Field, "headers", "a source in a folder or in S3 accepts no headers except Content-Type")
		}
	}
	return nil
}
