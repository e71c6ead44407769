package backend

import (
	"cmp"
	"context"
	"io"
	"io/fs"
	"net/http"
	"os"
	"sync"
	"time"

	"godwit/internal/hostgate"
	"godwit/internal/network"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// Request is a request for a byte range of a source.
type Request struct {
	// URL is in canonical form (see place.NormalizeURL). Its query string may contain secrets.
	URL string
	// Method is GET unless the user chose a different method.
	Method string
	// Headers holds the user-supplied headers. The Host header and any headers that may contain credentials are sent
	// only to the same origin as the Home URL.
	Headers []place.Header
	// Home is the URL that Headers were originally specified for. If it is empty, URL is used.
	Home string
	// Network holds the settings for connecting to the server.
	Network place.Network
	Body    []byte
	// OpenBody, if not nil, returns a request body of BodySize bytes that replaces Body. It is
	// called again for each request. If it returns an *errcode.Error, Open returns that error.
	OpenBody func() (io.ReadCloser, error)
	BodySize int64
	// Offset is the first requested byte. Length is the number of bytes, or content.UnknownSize to
	// read to the end.
	Offset, Length int64
	// Validator identifies the version that the bytes must belong to. It is empty for a first
	// request.
	Validator content.Validator
	// Size is the expected size of the whole content, or content.UnknownSize.
	Size int64
	// Whole requests the content without a Range header. Files on SFTP and FTP servers are read until EOF, regardless
	// of the size the server reports.
	Whole bool
	// Growing, together with Whole, accepts a file that is appended to while it is read. The body
	// contains at least the bytes that the file had when it was opened.
	Growing bool
	// Retain indicates that more ranges may be requested until the context is done. The file must then stay open,
	// because some servers remove a file when it is closed.
	Retain bool
	// Shortcuts, if not nil, is shared by the requests of one download. A backend may record in it where a URL
	// redirected to, so that later ranges skip the redirects.
	Shortcuts *sync.Map
	// BeforeOpen, if not nil, is called with the file's Info just before the file is opened on a server that may delete
	// files on read: any FTP server, or an SFTP server that is not known to keep its files. If BeforeOpen returns an
	// error, Open returns it without opening the file.
	BeforeOpen func(Info) *errcode.Error
	// Unprotected allows redirects from https to http.
	Unprotected bool
	// HasChecksum indicates that the caller verifies the content against a user-provided checksum, so any digest in a
	// trailer is ignored.
	HasChecksum bool
	// WholeIfChanged asks a web server for the whole content instead of the range if it no longer has Validator's version.
	WholeIfChanged bool
	// AcceptUnconfirmed accepts content whose completeness cannot be determined, and sets Response.Warning. Otherwise
	// reading such a body fails at the end.
	AcceptUnconfirmed bool
	// KeptEncoding is a Content-Encoding that is left as is instead of being decoded. It may be [content.AnyEncoding]
	// for all encodings, or "" for none. An HTTP response with any other compression is decompressed or rejected,
	// unless the file is itself an archive.
	KeptEncoding string
	// KnownSize, if positive, is the file's size in bytes according to a listing, an existing copy or the user. A
	// compressed response of exactly that size is taken to be the file as stored, and is not decoded.
	KnownSize int64
	// Listed indicates that the file came from a folder listing. Index pages may round sizes, so the size in the
	// server's ETag is then also used to tell whether the file is stored compressed; see KnownSize.
	Listed bool
	// Unversioned indicates that the caller does not need the file's version, and either checks for changes itself or
	// can ignore them. A small file of KnownSize bytes on an FTP server is then read without a lookup before and after,
	// and always from its start.
	Unversioned bool
}

// Location returns a Location with the request's URL, headers and network settings.
func (r *Request) Location() Location {
	return Location{End: place.End{Place: place.Of(r.URL), Headers: r.Headers, Network: r.Network}}
}

// IsGET reports whether the request's method is GET, which is the default.
func (r *Request) IsGET() bool { return r.Method == "" || r.Method == http.MethodGet }

// OnlyReads reports whether the request's method is GET or HEAD.
func (r *Request) OnlyReads() bool { return r.IsGET() || r.Method == http.MethodHead }

// DescribesOnly reports whether the request is for metadata only.
func (r *Request) DescribesOnly() bool { return r.Method == http.MethodHead || r.Length == 0 }

// Retried returns a context that allows requests to resend credentials that were rejected at or before the given time.
// Normally, backends remember rejected credentials for a while and do not send them again.
func Retried(ctx context.Context, refused time.Time) context.Context {
	return network.Retried(ctx, refused)
}

// Response is a successful response to a [Request], with a streaming body.
type Response struct {
	// Redacted is the part of the response that is safe to show.
	Redacted  content.Response
	Validator content.Validator
	// Size is the size of the whole content in bytes, or content.UnknownSize.
	Size int64
	// ReportedSize is the size reported by an SFTP or FTP server, which may be wrong.
	ReportedSize int64
	// Offset is where the body begins: Request.Offset, or 0 when the server
	// sent everything.
	Offset int64
	// Length is how many bytes the body will have, or content.UnknownSize.
	Length int64
	// Ranges reports whether the server serves ranges of this content.
	Ranges bool
	// Stored reports whether the body is read from this node's own storage rather than from the server. If the body
	// switches between the two, the field is updated on each read.
	Stored bool
	// Local is the open file that the body reads, or nil if the content is not in a local file. Closing the body closes it.
	Local *os.File
	// Decoded reports whether the body is decompressed as it is read, in which case its size is unknown.
	Decoded bool
	// Exact reports whether the body is guaranteed to begin at Offset. Some servers report the requested offset but
	// send different data.
	Exact bool
	// OpenOnce reports whether the server may deliver the file only once, so that reopening it could lose it. The
	// caller should read everything it needs from this response.
	OpenOnce bool
	// Checksum is the whole-file digest included in the response, or the zero value.
	Checksum content.Checksum
	// ModTime is the Last-Modified date, or zero.
	ModTime     time.Time
	ContentType string
	// Moved is set if the request was redirected, and only permanently.
	Moved bool
	// NextLink is the target of a Link header with rel="next", or "". It may be relative, and its query string may
	// contain secrets.
	NextLink string
	// Attributes holds the metadata that the store or file server keeps with the file; see [Response.Metadata].
	Attributes content.Metadata
	// File describes the whole file, if the backend is a [PartWriter].
	File Info
	// Body delivers exactly Length bytes or fails with an *errcode.Error. A read fails if the
	// transfer stalls or its rate falls below the minimum.
	Body io.ReadCloser
	// Pass is the host limiter's permit if Body comes over HTTP and may be replaced by another response, and otherwise nil.
	// Closing such a body interrupts a read.
	Pass *hostgate.Pass
	// Delimited reports whether a web server marks the end of Body by some means other than closing the connection, so
	// that a truncated response causes a read error.
	Delimited bool
	// Warning is set when Body reaches EOF, if the content may be incomplete. See Request.AcceptUnconfirmed.
	Warning *errcode.Error
}

// Info returns information about the requested file.
func (r *Response) Info() Info {
	if !r.File.ModTime.IsZero() {
		return r.File
	}
	return Info{
		Size:      r.Size,
		Decoded:   r.Decoded,
		ModTime:   r.ModTime,
		Precision: time.Second,
		ETag:      r.Validator.ETag,
		Validator: r.Validator,
		Mode:      fs.FileMode(r.Attributes.Mode),
	}
}

// Metadata returns the metadata to preserve when copying the file.
func (r *Response) Metadata() content.Metadata {
	m := r.Attributes
	m.ContentType = r.ContentType
	m.ModTime = cmp.Or(m.ModTime, r.ModTime).UTC()
	return m
}

// OpenFunc adapts a function to the [Opener] interface.
type OpenFunc func(ctx context.Context, req Request) (*Response, error)

// Open calls f.
func (f OpenFunc) Open(ctx context.Context, req Request) (*Response, error) { return f(ctx, req) }

// StatByHead implements Stat by calling open with a HEAD request.
func StatByHead(ctx context.Context, open OpenFunc, at Location) (Info, error) {
	req := at.Request()
	req.Method = http.MethodHead
	r, err := open(ctx, req)
	if err != nil {
		return Info{}, err
	}
	_ = r.Body.Close() // the body is empty
	return r.Info(), nil
}
