package check

import (
	"godwit/storage/backend"
	"godwit/transfer/chars"
	"godwit/transfer/errcode"
)

// atEnd adds to an error which of the two places it concerns.
func atEnd(destination bool, err error) *errcode.Error {
	e := *backend.AsError(err)
	if destination {
		e.Message = "destination: " + e.Message
	} else {
		e.Message = errcode.AboutSource(e.Message)
	}
	return &e
}

// atPlace is like atEnd for an error of a whole place, and also names that place.
func atPlace(destination bool, at backend.Location, err error) *errcode.Error {
	shown := at.Redacted()
	if at.Scheme().IsLocal() {
		shown = chars.EscapeInvalid(at.Path())
	}
	e := *backend.AsError(err)
	e.Message = shown + ": " + e.Message
	return atEnd(destination, &e)
}
