package upload

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// Upload describes an upload to a protocol implementation.
type Upload struct {
	// URL is canonical. It may carry a secret query.
	URL string
	// Method is the HTTP method for the protocols that send everything in one request.
	Method string
	// Headers are the user's headers. They are sent only to the exact origin of URL.
	Headers []place.Header
	// Network holds the settings for connecting to the server.
	Network place.Network
	// ContentType is the media type of the content, unless Headers sets one. Name is a file name to
	// suggest to the server, or "".
	ContentType, Name string
	// Size of the content in bytes.
	Size int64
	// SHA256 of the content in hex; "" when it is not known.
	SHA256 string
	// Replace allows an upload to a file server to replace an existing file.
	//
	// Mode returns the permissions of the source, or 0 if the source has none or has not been
	// opened yet. Mode may be nil.
	Replace bool
	Mode    func() fs.FileMode
	// OnlyUnchanged restricts Replace to the file that existed when Send started.
	OnlyUnchanged bool
	// ExactMode sets exactly the permissions returned by Mode, which must not be nil, on an SFTP server. If the server
	// rejects them, the temporary file is not renamed.
	ExactMode bool
	// Outgoing holds the user's protocol options.
	Outgoing request.Outgoing
	// PartSize is the preferred size of one request in bytes, and Connections is the number of
	// concurrent requests. For both, 0 selects the protocol's default.
	PartSize    int64
	Connections int
	// Session is the known state of the session.
	Session outgoing.Session
	// Open returns length bytes of the content, starting at offset. If it returns an
	// *errcode.Error, the upload call fails with that error.
	Open func(ctx context.Context, offset, length int64) (io.ReadCloser, error)
	// OpenQuietly is like Open, but for bytes that are read without being sent. These bytes are not
	// counted and not rate-limited. OpenQuietly may be nil; see [Upload.Reread].
	OpenQuietly func(ctx context.Context, offset, length int64) (io.ReadCloser, error)
	// Finishing, if not nil, reports whether the upload must stop sending new content requests. Send then fails with
	// server.stopping.
	Finishing func() bool
	// MostConnections returns how many connections the host currently allows. A result of 0 or a
	// nil function means no limit.
	MostConnections func() int
	// Connected, if not nil, is called with the number of connections that carry content. A new connection is counted
	// before MostConnections is called to check whether it may be opened.
	Connected func(n int)
}

// Reread returns length bytes of the content, starting at offset, for comparison with the server's
// copy.
func (d *Upload) Reread(ctx context.Context, offset, length int64) (io.ReadCloser, error) {
	if d.OpenQuietly == nil {
		return d.Open(ctx, offset, length)
	}
	return d.OpenQuietly(ctx, offset, length)
}

// Ending reports whether the upload must stop sending new content requests.
func (d *Upload) Ending() bool { return d.Finishing != nil && d.Finishing() }

// Body returns a function that opens n bytes of the content, starting at offset. The function may
// be called repeatedly.
func (d *Upload) Body(ctx context.Context, offset, n int64) func() (io.ReadCloser, error) {
	return func() (io.ReadCloser, error) {
		if n == 0 {
			return http.NoBody, nil
		}
		return d.Open(ctx, offset, n)
	}
}

// AtATime returns how many content requests may run concurrently. own is the protocol's default.
func (d *Upload) AtATime(own int) int {
	n := own
	if d.Connections > 0 {
		n = d.Connections
	}
	if d.MostConnections != nil {
		if most := d.MostConnections(); most > 0 {
			n = min(n, most)
		}
	}
	return n
}

// Progress receives the progress of an upload. Its functions may be called by several goroutines.
type Progress struct {
	// Confirmed reports that the server has the first offset bytes.
	Confirmed func(offset int64, expires time.Time)
	// Synced is like Confirmed, but for bytes that the server has written to its disk. If Synced is
	// nil, Confirmed is called instead.
	Synced func(offset int64)
	// PartSent reports that the server has received another part. The part's CRC64 is not set.
	PartSent func(outgoing.SessionPart)
}

// Choice is the protocol that a server supports, and how it was detected.
type Choice struct {
	Protocol outgoing.Protocol
	Reason   string
}

// Opened is the result of creating a session.
type Opened struct {
	// Session has Protocol and Reason set if the upload must switch to a different protocol.
	outgoing.Session
	// Answer is set if the upload is already complete.
	Answer *Answer
}

// Found describes how much of an upload the server has.
type Found struct {
	Offset  int64
	Expires time.Time
	// Answer is set when the upload is complete.
	Answer *Answer
}

// Answer is a server's response to an upload.
type Answer struct {
	// Redacted is the part that is safe to show.
	Redacted content.Response
	// Body is the beginning of the response body, at most 64 KiB. Size is the length of
	// the whole body, or content.UnknownSize.
	Body []byte
	Size int64
}

// Failure describes a failed upload request.
type Failure struct {
	Err *errcode.Error
	// Unknown is true if the server may have executed the request. Lost is true if the session does not exist on the
	// server anymore. Sent is true if some content was sent.
	Unknown, Lost, Sent bool
	// Answer is the server's response, or nil if there was none.
	Answer *Answer
}

// ContentError returns err if it has an error code, and otherwise wraps it in a "cannot read upload content" error.
func ContentError(err error) *errcode.Error {
	if e, ok := errors.AsType[*errcode.Error](err); ok {
		return e
	}
	return &errcode.Error{
		Code:    errcode.StoreUnavailable,
		Reason:  errcode.AtSource,
		Message: "cannot read upload content",
		Err:     err,
	}
}

// Stopping returns the failure for an upload that was told to stop sending requests.
func Stopping() *Failure {
	return &Failure{Err: errcode.Errorf(errcode.ShuttingDown, "upload stopped on this node")}
}

// Crashed returns the failure for an upload that panicked. err comes from package panics.
func Crashed(err error) *Failure {
	return &Failure{Err: &errcode.Error{
		Code:    errcode.Internal,
		Op:      "send",
		Message: "upload panicked",
		Err:     err,
	}}
}

// SendError marks e as an error that occurred while sending. If e has no subject, SendError sets
// the subject to the host of u. The argument u may be nil.
func SendError(e *errcode.Error, u *url.URL) *errcode.Error {
	e.Attribute("send")
	if u != nil && e.Subject == "" {
		e.Subject = u.Host
	}
	return e
}
