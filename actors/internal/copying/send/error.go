package send

import (
	"errors"

	"godwit/transfer/errcode"
)

// asError converts a read error to an error with a code.
func asError(err error) *errcode.Error {
	var e *errcode.Error
	if errors.As(err, &e) {
		return e
	}
	return &errcode.Error{
		Code:    errcode.StoreUnavailable,
		Reason:  errcode.AtSource,
		Message: "the source cannot be read",
		Err:     err,
	}
}
