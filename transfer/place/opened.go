package place

import (
	"net/http"

	"godwit/transfer/errcode"
)

// MayHaveOpened reports whether a request for content, which has ended with err or nil, may have opened the
// file. A server that fails without a refusal may still count the file as delivered.
func (s Scheme) MayHaveOpened(err *errcode.Error) bool {
	if err == nil {
		return true
	}
	return !s.IsStore() && err.Status < http.StatusBadRequest && !errcode.IsMissing(err)
}
