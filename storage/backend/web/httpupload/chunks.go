package httpupload

import (
	"time"

	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
)

const (
	// defaultChunk is the number of bytes appended per request, unless the user or the server specifies a different
	// size.
	defaultChunk = 32 << 20
	// leastChunk is the minimum chunk size to fall back to when a server rejects chunks that are within its advertised
	// limit. Proxies accept requests of this size by default.
	leastChunk = 1 << 20
)

// chunkResult is the result of a request that appends bytes to an upload.
type chunkResult struct {
	// Offset is the total number of bytes that the server has received.
	Offset  int64
	Expires time.Time
	Answer  *upload.Answer
	// Complete reports whether the server has received the whole file.
	Complete bool
}

// chunker uploads content to one resource in sequential chunks of limited size.
type chunker struct {
	// Total is the final size of the resource. Size is the maximum size of one request, and Least
	// is the minimum size of every request except the last.
	Total, Size, Least int64
	// Add sends a single request containing n bytes, starting at the given offset.
	Add func(at, n int64) (chunkResult, *upload.Failure)
	// Confirmed, if not nil, is called with the offset that the server has confirmed.
	Confirmed func(offset int64, expires time.Time)
}

// Send sends chunks until the server reports that the upload is complete. It continues from whatever offset the server
// reports, as long as that offset keeps increasing.
func (s *chunker) Send(d *upload.Upload, from int64) (*upload.Answer, *upload.Failure) {
	for at := from; ; {
		n := min(s.Size, s.Total-at)
		if n > 0 && d.Ending() {
			return nil, upload.Stopping()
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

// shrink reduces the chunk size, if possible, after a chunk of n bytes was too large.
func (s *chunker) shrink(n int64) bool {
	least := max(s.Least, leastChunk)
	if n <= least {
		return false
	}
	s.Size = max(n/2, least)
	return true
}

func (s *chunker) check(at, n int64, got chunkResult) *upload.Failure {
	var e *errcode.Error
	switch {
	case got.Offset > at+n:
		e = errcode.Errorf(errcode.UploadProtocol, "server has %d bytes, but only %d were sent", got.Offset, at+n)
	case !got.Complete && got.Offset <= at:
		e = errcode.Errorf(errcode.UploadOffset, "server reported %d bytes after a chunk was sent at offset %d", got.Offset, at)
	default:
		return nil
	}
	e.Op = "send"
	e.Status = got.Answer.Redacted.StatusCode
	return &upload.Failure{Err: e, Sent: n > 0, Answer: got.Answer}
}
