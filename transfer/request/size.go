package request

import (
	"fmt"

	"godwit/transfer/errcode"
)

// CheckSize returns an error if size differs from the declared size in bytes. op is the operation named in the error.
func (s *Spec) CheckSize(op string, size int64) *errcode.Error {
	if s.Size < 0 || size == s.Size {
		return nil
	}
	e := &errcode.Error{Code: errcode.SizeShort, Op: op, Subject: s.ID, Field: "size"}
	if size > s.Size {
		e.Code = errcode.SizeExceeded
	}
	e.Message = fmt.Sprintf("size mismatch: got %d bytes, expected %d", size, s.Size)
	return e
}

// CheckMaxSize returns an error if size exceeds the download's maximum size.
func (s *Spec) CheckMaxSize(size int64) *errcode.Error {
	if s.MaxSize == 0 || size <= s.MaxSize {
		return nil
	}
	return errcode.Errorf(errcode.SizeExceeded, "source exceeds the maximum size of %d bytes", s.MaxSize)
}
