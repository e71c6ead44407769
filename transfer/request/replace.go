package request

import (
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// CheckReplacement checks that a URL from [place.NormalizeReplacement] can replace the source of
// a download or the destination of an upload. The URL must be valid for a new transfer with the
// same options.
func CheckReplacement(s Spec, url string) *errcode.Error {
	scheme := place.SchemeOf(url)
	switch {
	case s.Direction == Upload && !scheme.HasHost():
		return errcode.Invalid(errcode.URLScheme, "url", "cannot change the destination of an upload to a folder or bucket; create a new transfer")
	case s.Direction == Upload:
		s.Destination.Place = place.Of(url)
	case s.Outgoing.Spooled:
		return errcode.Invalid(errcode.Field, "url", "cannot replace a spooled source; create a new transfer")
	default:
		s.Source.Place = place.Of(url)
		s.Mirrors = nil
	}
	steps := []func(*Spec) *errcode.Error{normalizeAccounts, checkMove}
	if !scheme.TakesHTTPOptions() { // web servers support every option of the other schemes
		steps = append(steps, normalizeEnds, checkStoredSource, checkFileServer, checkInPlace)
	}
	for _, step := range steps {
		if err := step(&s); err != nil {
			if err.Field == "source" || err.Field == "destination" {
				err.Field = "url"
			}
			return err
		}
	}
	return nil
}
