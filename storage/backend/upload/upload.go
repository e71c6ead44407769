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

// Upload holds the parameters of an upload, as passed to a protocol implementation.
type Upload struct {
	// URL is in canonical form. Its query string may contain secrets.
	URL string
	// Method is the HTTP method for protocols that upload the whole file in a single request.
	Method string
	// Headers are the user's headers. They are sent only to the exact origin of URL.
	Headers []place.Header
	// Network holds the settings for connecting to the server.
	Network place.Network
	// ContentType is the media type of the content, unless Headers sets one. Name is a file name to
	// suggest to the server, or "".
	ContentType, Name string
	// Size is the size of the content in bytes.
	Size int64
	// SHA256 is the hex-encoded SHA-256 of the content, or "" if it is not known.
	SHA256 string
	// Replace allows an upload to a file server to replace an existing file.
	//
	// Mode returns the permissions of the source, or 0 if the source has none or has not been
	// opened yet. Mode may be nil.
	Replace bool
	Mode    func() fs.FileMode
	// OnlyUnchanged allows Replace to overwrite the destination only if it has not changed since Send started.
	OnlyUnchanged bool
	// ExactMode sets exactly the permissions returned by Mode, which must not be nil, on an SFTP server. If the server
	// rejects them, the temporary file is not renamed.
	ExactMode bool
	// Duplicate is set if the source is a file on the same server, as for a backup. The new file then inherits the
	// permissions returned by Mode, which must not be nil, instead of those of a replaced file.
	Duplicate bool
	// FolderModes, if not nil, returns the permissions of the source's parent folders that are uploaded with it,
	// innermost first.
	FolderModes func() []fs.FileMode
	// Outgoing holds the user's protocol options.
	Outgoing request.Outgoing
	// PartSize is the preferred size of one request in bytes, and Connections is the number of
	// concurrent requests. For both, 0 selects the protocol's default.
	PartSize    int64
	Connections int
	// Session is the last known state of the upload session.
	Session outgoing.Session
	// Open returns length bytes of the content, starting at offset. If it returns an
	// *errcode.Error, the upload call fails with that error.
	Open func(ctx context.Context, offset, length int64) (io.ReadCloser, error)
	// OpenQuietly is like Open, but is for reading bytes that will not be uploaded, so they are neither counted nor
	// rate-limited. It may be nil; see [Upload.Reread].
	OpenQuietly func(ctx context.Context, offset, length int64) (io.ReadCloser, error)
	// Finishing, if not nil, reports whether the upload has been asked to stop. If so, Send starts no more requests
	// with content and fails with server.stopping.
	Finishing func() bool
	// MostConnections returns how many connections the host currently allows. A result of 0 or a
	// nil function means no limit.
	MostConnections func() int
	// Connected, if not nil, is called with the number of connections that are uploading data. A new connection is
	// included in the count before MostConnections is consulted about opening it.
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

// Ending reports whether the upload has been asked to stop and must not start new requests with content.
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

// AtATime returns how many upload requests may run concurrently. The own argument is the protocol's default.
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
	// Session is the new session. Its Protocol and Reason fields are set only if the upload must switch to a different
	// protocol.
	outgoing.Session
	// Answer is the server's final response if the upload is already complete, and nil otherwise.
	Answer *Answer
}

// Found describes how much of an upload the server has received.
type Found struct {
	Offset  int64
	Expires time.Time
	// Answer is the server's final response if the upload is complete, and nil otherwise.
	Answer *Answer
}

// MaxAnswer is the maximum number of bytes kept from an upload's response body.
const MaxAnswer = 64 << 10

// Answer is a server's response to an upload.
type Answer struct {
	// Redacted is the part of the response that is safe to show to users.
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

// SendError marks e as having occurred while sending. If e.Subject is empty and u is not nil, it sets e.Subject to u's
// host.
func SendError(e *errcode.Error, u *url.URL) *errcode.Error {
	e.Attribute("send")
	if u != nil && e.Subject == "" {
		e.Subject = u.Host
	}
	return e
}
