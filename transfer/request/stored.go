package request

import (
	"strings"

	"godwit/transfer/errcode"
)

// fetchIntoStore turns an upload into a download if it only copies between stores: from a local file or an object to a
// bucket or, for a stream, to a local file. The node then fetches the source as it would from a server.
func fetchIntoStore(s *Spec) *errcode.Error {
	to := s.Destination.Scheme()
	writesParts := to.HasBuckets() || (s.Stream && to.IsLocal())
	uploadsFromStore := s.Direction == Upload && s.Source.Scheme().IsStore()
	if !uploadsFromStore || !writesParts {
		return nil
	}
	if err := checkInPlace(s); err != nil {
		return err
	}
	if s.Outgoing.needsHTTP() {
		return errcode.Invalid(errcode.Field, "upload", "protocols, forms and idempotency keys apply only to uploads to http:// and https:// URLs")
	}
	s.SetDirection(Download)
	s.Outgoing = Outgoing{Spooled: s.Outgoing.Spooled}
	return nil
}

// checkStoredSource rejects options that would have no effect on a source in a store.
func checkStoredSource(s *Spec) *errcode.Error {
	if s.Direction != Download || !s.Source.Scheme().IsStore() {
		return nil
	}
	switch {
	case s.Source.Place == s.Destination.Place && s.OnOneServer():
		return errcode.Invalid(errcode.DestInvalid, "destination", "source and destination are the same")
	case s.Method != "" && s.Method != "GET":
		return errcode.Invalid(errcode.Method, "method", "method applies only to http:// and https:// URLs")
	case len(s.Mirrors) > 0:
		return errcode.Invalid(errcode.Field, "mirrors", "mirrors cannot be used with a local or object store source")
	}
	for _, h := range s.Source.Headers {
		if !strings.EqualFold(h.Name, "Content-Type") {
			return errcode.Invalid(errcode.Field, "headers", "local and object store sources do not support headers other than Content-Type")
		}
	}
	return nil
}
