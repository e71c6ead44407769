package backend

import (
	"errors"

	"godwit/transfer/errcode"
)

// ErrDeclined is the cause of the error returned when [Decline] prevents a file from being opened.
var ErrDeclined = errors.New("file was not opened")

// Decline is a [Request.BeforeOpen] callback that makes Open fail with [ErrDeclined]. Callers use it to avoid opening a
// file on a server that may delete files once they are read.
func Decline(Info) *errcode.Error {
	return &errcode.Error{Code: errcode.State, Message: ErrDeclined.Error(), Err: ErrDeclined}
}
