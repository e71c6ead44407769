package upload

import (
	"time"

	"godwit/transfer/errcode"
)

const (
	// DefaultChunk is how many bytes one request adds, unless the user or the far
	// side wants otherwise.
	DefaultChunk = 32 << 20
	// leastChunk is how small a chunk becomes for a server that takes less in
	// one request than it says: what proxies let through that nobody configured.
	leastChunk = 1 << 20
)

// Added is what came of a request that adds bytes to an upload.
type Added struct {
	// Offset is how many bytes the server has now.
	Offset  int64
	Expires time.Time
	Answer  *Answer
	// Complete: nothing is missing any more.
	Complete bool
}

// Chunks adds bytes to one resource, in order, by requests of bounded size.
type Chunks struct {
	// Total is what the resource is to have, size what one request adds at most
	// and least at least, the last one excepted.
	Total, Size, Least int64
	// Add makes one request, with the n bytes from at on.
	Add func(at, n int64) (Added, *Failure)
	// Confirmed is told of what the server has; nil for nobody.
	Confirmed func(offset int64, expires time.Time)
}

// Send goes on until the server says that the upload is complete. What it says
// it has is believed as long as that grows.
func (s *Chunks) Send(d *Upload, from int64) (*Answer, *Failure) {
	for at := from; ; {
		n := min(s.Size, s.Total-at)
		if n > 0 && d.Ending() {
			return nil, Stopping()
		}
		got, f := s.Add(at, n)
		if f != nil && f.Err.Code == errcode.UploadTooLarge && s.shrink(n) {
			continue
		}
		if f == nil {
			f = s.check(at, n, got)
		}
		if f != nil {
			return nil, f
		}
		if s.Confirmed != nil && got.Offset > at {
			s.Confirmed(got.Offset, got.Expires)
		}
		if got.Complete {
			return got.Answer, nil
		}
		at = got.Offset
	}
}

// shrink makes chunks smaller after one of n bytes was too large, if they may be.
func (s *Chunks) shrink(n int64) bool {
	least := max(s.Least, leastChunk)
	if n <= least {
		return false
	}
	s.Size = max(n/2, least)
	return true
}

func (s *Chunks) check(at, n int64, got Added) *Failure {
	var e *errcode.Error
	switch {
	case got.Offset > at+n:
		e = errcode.Errorf(errcode.UploadProtocol, "the server has %d bytes, only %d were sent", got.Offset, at+n)
	case !got.Complete && got.Offset <= at:
		e = errcode.Errorf(errcode.UploadOffset, "the server has %d bytes after it was sent those from byte %d on", got.Offset, at)
	default:
		return nil
	}
	e.Op, e.Status = "send", got.Answer.Shown.StatusCode
	return &Failure{Err: e, Sent: n > 0, Answer: got.Answer}
}
