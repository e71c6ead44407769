package place

import (
	"net/http"

	"godwit/transfer/errcode"
)

// MayHaveOpened reports whether a content request that returned err, which may be nil, could have opened the file. A
// server that fails without rejecting the request may still consider the file delivered.
func (s Scheme) MayHaveOpened(err *errcode.Error) bool {
	if err == nil {
		return true
	}
	return !s.IsStore() && err.Status < http.StatusBadRequest && !errcode.IsMissing(err)
}
