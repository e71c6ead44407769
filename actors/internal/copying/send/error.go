package send

import (
	"errors"

	"godwit/transfer/errcode"
)

// asError converts a read error to an *errcode.Error.
func asError(err error) *errcode.Error {
	if e, ok := errors.AsType[*errcode.Error](err); ok {
		return e
	}
	return &errcode.Error{
		Code:    errcode.StoreUnavailable,
		Reason:  errcode.AtSource,
		Message: "cannot read source",
		Err:     err,
	}
}
