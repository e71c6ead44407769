package webtest

import (
	"fmt"
	"time"
)

// ETagMode selects the entity tag of responses.
type ETagMode int

// The entity tag modes. The default is a strong tag that changes whenever the content changes.
const (
	ETagStrong ETagMode = iota
	ETagWeak
	ETagNone
)

// ModifiedMode selects the Last-Modified date of responses.
type ModifiedMode int

// The Last-Modified modes. The default is an old date, at least a day before Date.
const (
	ModifiedOld ModifiedMode = iota
	// ModifiedRecent sends a Last-Modified date less than 60 seconds before Date, which makes it a weak validator (RFC
	// 9110, section 8.8.2.2).
	ModifiedRecent
	ModifiedNone
)

// RangeMode selects how Range requests are handled.
type RangeMode int

// The range modes. RangesOn is correct and the default.
const (
	RangesOn RangeMode = iota
	// RangesOff ignores Range and responds with 200.
	RangesOff
	// RangesWrongStart responds with 206, starting one byte later than requested.
	RangesWrongStart
	// RangesWrongTotal reports a total that is one byte too large.
	RangesWrongTotal
	// RangesNoHeader responds with 206 without Content-Range.
	RangesNoHeader
	// RangesUnknownTotal reports "*" as the total, which is legal.
	RangesUnknownTotal
	// RangesUnsatisfied responds with 206 and "bytes */n".
	RangesUnsatisfied
	// RangesMultipart responds with 206 and multipart/byteranges.
	RangesMultipart
	// RangesRefused responds with 416 to every Range request.
	RangesRefused
	// RangesAlways responds with 206 even to a request without Range.
	RangesAlways
	// RangesShort responds with the first half of the requested range, which is legal.
	RangesShort
)

// LengthMode selects how the server reports the length of a response body.
type LengthMode int

// The length modes. LengthExact is the default.
const (
	LengthExact LengthMode = iota
	// LengthNone omits the length; the body is chunked and ends cleanly.
	LengthNone
	// LengthShort sends a Content-Length that is one byte too small.
	LengthShort
	// LengthLong sends a Content-Length that is one byte too large, and closes the connection after the body.
	LengthLong
	// LengthClose responds like HTTP/1.0: the end of the connection is the end of the body.
	LengthClose
)

// CutMode selects how the connection is terminated when a response reaches Behavior.CutAt.
type CutMode int

// The ways to terminate a connection. CutReset is the default.
const (
	// CutReset sends RST (HTTP/2: RST_STREAM); bytes in flight may be lost.
	CutReset CutMode = iota
	// CutClose closes the connection after delivering all bytes before CutAt.
	CutClose
)

// Always is a repeat count that makes a fault apply indefinitely.
const Always = -1

// Behavior holds the server settings that a test can change. The zero value is a well-behaved server with no faults.
// All offsets are byte offsets into the content.
type Behavior struct {
	ETag     ETagMode
	Modified ModifiedMode
	Ranges   RangeMode
	Length   LengthMode
	// Encoding is sent as Content-Encoding. With "gzip" the body is actually compressed as it is
	// sent.
	Encoding string
	// Status is returned StatusTimes times, with a short body instead of the content. RetryAfter,
	// if not empty, is sent verbatim.
	Status      int
	StatusTimes int
	RetryAfter  string
	// CutAt is the offset at which the server drops the connection. The fault applies CutTimes times.
	CutAt    int64
	CutTimes int
	Cut      CutMode
	// StallAt is the offset at which the server stops sending, until the client disconnects or StallUntil is closed.
	// The fault applies StallTimes times.
	StallAt    int64
	StallTimes int
	StallUntil <-chan struct{}
	// Latency is the delay before each response.
	Latency time.Duration
	// Rate limits each connection, in bytes per second; 0 means no limit.
	Rate int64
	// MaxActive limits concurrent requests; further requests get 503. 0 means no limit.
	MaxActive int
	// Informational is how many 103 responses precede the final response.
	Informational int
	// HeaderBytes is the size of an extra response header.
	HeaderBytes int
}

// counted maps each fault's repeat counter to a description of the fault, for reporting faults that were never
// triggered.
func (b *Behavior) counted() map[*int]string {
	return map[*int]string{
		&b.StatusTimes: fmt.Sprint("status ", b.Status),
		&b.CutTimes:    fmt.Sprint("cut at ", b.CutAt),
		&b.StallTimes:  fmt.Sprint("stall at ", b.StallAt),
	}
}

// Spend reports whether a fault with the repeat count *times should trigger. If so, it decrements the count, unless it
// is Always.
func Spend(times *int) bool {
	switch {
	case *times == Always:
		return true
	case *times > 0:
		*times--
		return true
	}
	return false
}
