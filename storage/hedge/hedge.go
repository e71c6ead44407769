// Package hedge keeps one slow connection or mirror from deciding how long a download takes.
//
// # Slow responses
//
// Each response body that can be resumed is measured in windows of the time that its reader spends waiting. It is slow
// if its rate has stopped rising and is below a third of what is usual for its host. If a new request would finish
// sooner, the rest is requested again for the same version. This trial is read into memory while the old response
// keeps serving the reader. It replaces the old response once it has brought twice as many bytes, and is aborted
// otherwise. So a trial can neither fail a download nor mix versions.
//
// Package hostgate keeps the usual rates and the budget, and refuses trials when the host or the link is busy. It also
// repeats requests whose response does not begin in time.
//
// # Mirrors
//
// After [Source.UseMirrors], each range goes to the source that offers the highest rate for another request. A body is
// then compared with the fastest source, so trials move the ranges of a slow mirror to the others.
// A mirror that fails or does not respond in time is avoided, and the range goes elsewhere.
// Mirrors share no validator, so only a checksum can show that they had the same file.
package hedge

import (
	"context"
	"sync"
	"sync/atomic"

	"godwit/storage/backend"
)

// Source is an opener for one file that replaces slow responses. It is safe for concurrent use.
type Source struct {
	Opener backend.Opener
	// HasRoom, if not nil, reports whether the download may open so many connections beyond its own.
	HasRoom func(connections int) bool

	trials atomic.Int32

	mu      sync.Mutex // guards mirrors and its elements
	mirrors []*mirror
}

// Open implements [backend.Opener].
func (s *Source) Open(ctx context.Context, req backend.Request) (*backend.Response, error) {
	resp, err := s.open(ctx, req)
	if err == nil && isReplaceable(&req, resp) {
		resp.Body = newBody(ctx, s, req, resp)
	}
	return resp, err
}

// isReplaceable reports whether a second request can continue a response.
func isReplaceable(req *backend.Request, resp *backend.Response) bool {
	isGET := req.IsGET() && req.Body == nil && req.OpenBody == nil
	hasRanges := resp.Ranges && resp.Length > 0 && resp.Validator.Encoding == "" && !resp.Decoded
	isVerified := resp.Validator.Strong() || req.HasChecksum
	isStable := isVerified && !req.Growing
	return resp.Pass != nil && isGET && hasRanges && isStable
}
