package request

import (
	"slices"
	"strings"

	"godwit/transfer/chars"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// checkName requires the name to be a plain relative path, and the destination to be a folder that
// can contain it.
func checkName(s *Spec) *errcode.Error {
	name := s.Outgoing.Name
	scheme := s.Destination.Scheme()
	folder, _, _ := strings.Cut(s.Destination.URL(), "?")
	odd := func(segment string) bool { return !place.IsName(segment) }
	switch {
	case name == "":
	case !strings.HasSuffix(folder, "/"):
		return errcode.Invalid(errcode.Field, "upload.name", "upload name requires a destination that ends in a slash")
	case scheme.RefusesName(name) != "":
		return errcode.Invalid(errcode.Field, "upload.name", "%s", scheme.RefusesName(name))
	case !scheme.ServesFiles() && !chars.Plain(name):
		return errcode.Invalid(errcode.Field, "upload.name", "upload name must be valid UTF-8 without control characters")
	case len(name) > place.MaxKey || slices.ContainsFunc(strings.Split(name, "/"), odd):
		return errcode.Invalid(errcode.Field, "upload.name", "upload name must be a relative path of at most %d bytes", place.MaxKey)
	}
	return nil
}
