package web

import (
	"errors"
	"fmt"
	"net/http"
	"strings"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/sasurl"
)

// hasContent reports whether a response with the status carries the content or a part of it. An
// unknown status is treated as the x00 status of its class (RFC 9110, section 15).
func hasContent(status int) bool {
	switch status {
	case http.StatusAccepted, http.StatusNoContent, http.StatusResetContent:
		return false
	}
	return status/100 == 2
}

// errEmpty is the cause reported when a range is rejected because the file is empty.
var errEmpty = errors.New("content is empty")

// refused returns the error for a response that does not deliver the requested content.
func refused(req *backend.Request, a *answer) *errcode.Error {
	e := network.StatusError(a.status, a.header, a.now)
	if a.status == http.StatusRequestedRangeNotSatisfiable {
		e.Code = errcode.Range
		e.Message = fmt.Sprintf("server has no data at byte %d", req.Offset)
		if r, ok := parseContentRange(a.header.Get("Content-Range")); ok && r.Total >= 0 {
			e.Message += fmt.Sprintf(": file size is %d bytes", r.Total)
			if r.Total == 0 {
				e.Err = errEmpty
			}
		}
	}
	if a.status == http.StatusBadRequest || a.status == http.StatusNotFound {
		explainSAS(req.URL, e)
	}
	return e
}

// explainSAS adds a hint to the error for a SAS URL that refers to a container or contains a wildcard.
func explainSAS(url string, e *errcode.Error) {
	if signed, ok := sasurl.Parse(url); ok && (signed.Path == "" || strings.Contains(signed.Path, "*")) {
		e.Message += "; for multiple blobs, " + signed.Advice()
	}
}
