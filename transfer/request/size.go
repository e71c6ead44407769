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
		e.Message = fmt.Sprintf("the content has %d bytes, but %d were expected", size, s.Size)
		return e
	case s.Size >= 0 && size < s.Size:
		e.Code = errcode.SizeShort
		e.Message = fmt.Sprintf("the content has %d bytes, but %d were expected", size, s.Size)
		return e
	}
	return nil
}
