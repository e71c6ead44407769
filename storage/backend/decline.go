package backend

import (
	"errors"

	"godwit/transfer/errcode"
)

// ErrDeclined is the cause of the error for a file that was described, but not opened.
var ErrDeclined = errors.New("file was not opened")

// Decline is a [Request.BeforeOpen] that keeps every file unopened.
func Decline(Info) *errcode.Error {
	return &errcode.Error{Code: errcode.State, Message: ErrDeclined.Error(), Err: ErrDeclined}
}
