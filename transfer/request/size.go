package request

import (
	"fmt"

	"godwit/transfer/errcode"
)

// CheckSize refuses content whose size in bytes is not the declared one. The error names the operation op.
func (s *Spec) CheckSize(op string, size int64) *errcode.Error {
	e := &errcode.Error{Op: op, Subject: s.ID, Field: "size"}
	switch {
	case s.Size >= 0 && size > s.Size:
		e.Code = errcode.SizeExceeded
		e.Message = fmt.Sprintf("size mismatch: got %d bytes, expected %d", size, s.Size)
		return e
	case s.Size >= 0 && size < s.Size:
		e.Code = errcode.SizeShort
		e.Message = fmt.Sprintf("size mismatch: got %d bytes, expected %d", size, s.Size)
		return e
	}
	return nil
}

// CheckMaxSize returns an error if a download may not have so many bytes.
func (s *Spec) CheckMaxSize(size int64) *errcode.Error {
	if s.MaxSize == 0 || size <= s.MaxSize {
		return nil
	}
	return errcode.Errorf(errcode.SizeExceeded, "source exceeds the maximum size of %d bytes", s.MaxSize)
}
