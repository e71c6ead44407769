package upload

import (
	"context"
	"io"
	"io/fs"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/remote"
	"godwit/transfer/request"
)

// Upload is one upload, as the protocols see it.
type Upload struct {
	// URL is canonical. It may carry a secret query.
	URL string
	// Method is that of the protocols that send everything in one request.
	Method string
	// Headers are the user's; they are sent to the exact origin of URL only.
	Headers []remote.Header
	// Network is how the server is reached.
	Network remote.Network
	// ContentType is that of the content, unless Headers have one; Name is what
	// it may be called at the server, "" for nothing.
	ContentType, Name string
	// Size of the content in bytes.
	Size int64
	// SHA256 of the content in hex; "" when it is not known.
	SHA256 string
	// Replace allows an upload to a file server to take the place of what exists. Mode
	// has the permissions of the source, 0 before the content was opened or where there
	// are none; it may be nil.
	Replace bool
	Mode    func() fs.FileMode
	// Outgoing is what the user wants of the protocol.
	Outgoing request.Outgoing
	// PartSize is the wanted number of bytes of one request, 0 for the
	// protocol's own; Connections how many there may be at a time, 0 for the
	// protocol's own.
	PartSize    int64
	Connections int
	// Session is what is known so far.
	Session remote.Session
	// Open delivers length bytes of the content from offset on. A
	// *errcode.Error of it is what the call fails with.
	Open func(ctx context.Context, offset, length int64) (io.ReadCloser, error)
	// OpenQuietly is Open for bytes that are not sent: they are neither counted nor limited. It may
	// be nil; see [Upload.Reread].
	OpenQuietly func(ctx context.Context, offset, length int64) (io.ReadCloser, error)
	// Finishing tells that no further request with content is to be begun; nil
	// for never. Send then fails with server.stopping.
	Finishing func() bool
	// MostConnections is how many connections the host has room for now, 0 for no
	// bound, as nil.
	MostConnections func() int
	// Connected is told how many connections with content there are, one more before
	// MostConnections is asked whether it may be opened; nil if nobody wants to know.
	Connected func(n int)
}

// Reread returns length bytes of the content from offset on, to compare them with the server's.
func (d *Upload) Reread(ctx context.Context, offset, length int64) (io.ReadCloser, error) {
	if d.OpenQuietly == nil {
		return d.Open(ctx, offset, length)
	}
	return d.OpenQuietly(ctx, offset, length)
}

// AtATime is how many requests with content there may be at a time, where the protocol
// makes own ones by itself.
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

// Progress is told how an upload gets on. Its functions may be called by several
// goroutines.
type Progress struct {
	// Confirmed says that the server has the first offset bytes.
	Confirmed func(offset int64, expires time.Time)
	// Synced is Confirmed for bytes that the server has written to its disk. If it is nil, Confirmed
	// is called instead.
	Synced func(offset int64)
	// PartSent says that it has one part more; its CRC64 is not set.
	PartSent func(remote.SessionPart)
}

// Choice is the protocol that a server speaks, and how that was found out.
type Choice struct {
	Protocol remote.Protocol
	Reason   string
}

// Opened is what came of making a session.
type Opened struct {
	// Session has a Protocol where another one than the Upload's is to be used,
	// with its Reason.
	remote.Session
	// Answer is set when the server needs nothing more.
	Answer *Answer
}

// Found is what a server has of an upload.
type Found struct {
	Offset  int64
	Expires time.Time
	// Answer is set when the upload is complete.
	Answer *Answer
}

// Answer is what a server said to an upload.
type Answer struct {
	// Shown is the part that is safe to show.
	Shown remote.Response
	// Body is the beginning of the answer's body, at most MaxAnswer bytes; Size
	// is how long it was, or content.UnknownSize.
	Body []byte
	Size int64
}

// Failure is why a request of an upload did not do.
type Failure struct {
	Err *errcode.Error
	// Unknown: the server may have carried it out. Lost: it has forgotten the
	// session. Sent: some of the content was sent.
	Unknown, Lost, Sent bool
	// Answer is what the server said, nil if nothing.
	Answer *Answer
}
