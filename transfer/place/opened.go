package place

import (
	"net/http"

	"godwit/transfer/errcode"
)

// MayHaveOpened reports whether the server may have opened the file for a download request that returned err, which may
// be nil. Unless the server explicitly rejected the request, it may consider the file delivered even though the request
// failed.
func (s Scheme) MayHaveOpened(err *errcode.Error) bool {
	if err == nil {
		return true
	}
	return !s.IsStore() && err.Status < http.StatusBadRequest && !errcode.IsMissing(err)
}
