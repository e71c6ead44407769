package gcstest

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"strings"
)

const (
	chunkUnit      = 256 << 10
	statusCanceled = 499
)

// uploadSession is a resumable upload.
type uploadSession struct {
	Object
	conditions url.Values
	// outcome is nil while the upload is in progress. Afterwards it is the response to every further request.
	outcome reply
}

func (c *call) begin(o Object) reply {
	if refusal := c.mayStore(o, c.query); refusal != nil {
		return refusal
	}
	c.generation++
	id := fmt.Sprint("session-", c.generation)
	c.sessions[id] = &uploadSession{Object: o, conditions: c.query}
	return func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Location", c.origin+r.URL.Path+"?uploadType=resumable&upload_id="+id)
	}
}

var contentRange = regexp.MustCompile(`^bytes (?:\*|(\d+)-(\d+))/(?:\*|(\d+))$`)

func (c *call) resume() reply {
	s := c.sessions[c.query.Get("upload_id")]
	switch {
	case s == nil:
		return refuse(http.StatusNotFound, "notFound", "No such upload.")
	case s.outcome != nil:
		return s.outcome
	case c.method == http.MethodDelete:
		return s.end(refuse(statusCanceled, "clientClosedRequest", "The upload was canceled."))
	}
	match := contentRange.FindStringSubmatch(c.header.Get("Content-Range"))
	if match == nil {
		return invalid("The Content-Range is invalid.")
	}
	first := number(match[1], 0)
	end := number(match[2], -1) + 1
	total := number(match[3], -1)
	switch {
	case end-first != len(c.body), total >= 0 && total < max(end, len(s.Data)):
		return invalid("The Content-Range contradicts the content.")
	case first > len(s.Data):
		return invalid("The offset exceeds the uploaded size.")
	case end != total && len(c.body)%chunkUnit != 0:
		return invalid("Only the last request may have a size that is not a multiple of 262144.")
	}
	fresh := c.body[min(len(s.Data)-first, len(c.body)):]
	s.Data = append(s.Data, fresh[:min(len(fresh), cmp.Or(c.MaxChunk, len(fresh)))]...)
	if len(s.Data) != total {
		return incomplete(len(s.Data))
	}
	s.CRC32C = cmp.Or(s.CRC32C, strings.TrimPrefix(c.header.Get("X-Goog-Hash"), "crc32c="))
	return s.end(c.publish(s.Object, s.conditions))
}

func (s *uploadSession) end(outcome reply) reply {
	*s = uploadSession{outcome: outcome}
	return outcome
}

func number(digits string, otherwise int) int {
	if n, err := strconv.Atoi(digits); err == nil {
		return n
	}
	return otherwise
}

func incomplete(stored int) reply {
	return func(w http.ResponseWriter, r *http.Request) {
		if stored > 0 {
			w.Header().Set("Range", fmt.Sprint("bytes=0-", stored-1))
		}
		if r.Header.Get("X-Guploader-No-308") == "yes" { // as Google's Go client asks
			w.Header().Set("X-Http-Status-Code-Override", "308")
			return
		}
		w.WriteHeader(http.StatusPermanentRedirect)
	}
}
