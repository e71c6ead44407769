package backend

import (
	"cmp"
	"context"
	"io"
	"io/fs"
	"net/http"
	"time"

	"godwit/internal/network"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// Request asks for a range of a source.
type Request struct {
	// URL is canonical (see place.NormalizeURL). It may carry a secret query.
	URL string
	// Method is GET unless the user chose a different method.
	Method string
	// Headers are the user's headers. Host and the headers that may hold credentials are sent only
	// to the exact origin of Home.
	Headers []place.Header
	// Home is the URL for which the user gave the headers. If it is "", the headers were given for
	// the URL field.
	Home string
	// Network is how the server is reached.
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
	// Whole asks for the content without a Range header. A file on an SFTP or FTP server is read
	// to its end, whatever size the server reports.
	Whole bool
	// Growing, together with Whole, accepts a file that is appended to while it is read. The body
	// contains at least the bytes that the file had when it was opened.
	Growing bool
	// Retain means that more ranges may be requested until the context ends. The file must then
	// stay open, because some servers remove a file when it is closed.
	Retain bool
	// BeforeOpen, if not nil, gets the description of a file just before the file is opened on a server that
	// may deliver it only once: an FTP server, or an SFTP server that may be a mailbox. If BeforeOpen returns
	// an error, Open returns that error and has not opened the file.
	BeforeOpen func(Info) *errcode.Error
	// Unprotected lets a redirect lead from https to http.
	Unprotected bool
	// HasChecksum means that the caller verifies the content with the user's checksum, so that a digest
	// in a trailer is ignored.
	HasChecksum bool
	// AcceptUnconfirmed accepts content whose end can be neither confirmed nor refuted, with
	// Response.Warning. Otherwise the body fails at such an end.
	AcceptUnconfirmed bool
	// KeptEncoding is the content coding that the copy is meant to hold, [content.AnyEncoding], or "". A web server's
	// response with another compression is decoded or refused, unless the file is an archive.
	KeptEncoding string
	// KnownSize, if positive, is the size in bytes of the file according to a listing, its copy or the user. A compressed
	// response of exactly that size is the file as it is stored, and is not decoded.
	KnownSize int64
	// Listed means that the file was found in a folder, so that other evidence of its stored size counts too.
	Listed bool
}

// Location returns the place of a request with its headers and network settings.
func (r *Request) Location() Location {
	return Location{End: place.End{Place: place.Of(r.URL), Headers: r.Headers, Network: r.Network}}
}

// DescribesOnly reports whether a request asks for no content.
func (r *Request) DescribesOnly() bool { return r.Method == http.MethodHead || r.Length == 0 }

// Retried returns a context whose requests may retry a login that was refused at or before the
// given time. Normally, backends remember a refused login for a while and do not send it again.
func Retried(ctx context.Context, refused time.Time) context.Context {
	return network.Retried(ctx, refused)
}

// Response is an accepted response whose body is being delivered.
type Response struct {
	// Redacted is the part of the response that is safe to show.
	Redacted  content.Response
	Validator content.Validator
	// Size is the size of the whole content in bytes, or content.UnknownSize.
	Size int64
	// ReportedSize is the size that an SFTP or FTP server has reported, which may be wrong.
	ReportedSize int64
	// Offset is where the body begins: Request.Offset, or 0 when the server
	// sent everything.
	Offset int64
	// Length is how many bytes the body will have, or content.UnknownSize.
	Length int64
	// Ranges reports whether the server serves ranges of this content.
	Ranges bool
	// Stored reports whether the body comes from a store of this node rather than from the server.
	// A body that reads from both updates the field with each read.
	Stored bool
	// Decoded means that the body is the decompressed content of the response, whose size is unknown.
	Decoded bool
	// Exact reports whether the body is certain to begin at Offset. Some servers only claim that it
	// does.
	Exact bool
	// OpenOnce means that the server may deliver the file only once, and may lose it if it is opened again. The
	// caller should read all that it needs from this response.
	OpenOnce bool
	// Checksum is the digest of the whole content that came with the response, or the zero value.
	Checksum content.Checksum
	// ModTime is the Last-Modified date, or zero.
	ModTime     time.Time
	ContentType string
	// NextLink is the target of a Link header with the relation "next", or "". It may be relative, and
	// may carry a secret query.
	NextLink string
	// Attributes has the metadata that a store or a file server keeps with the file; see
	// [Response.Metadata].
	Attributes content.Metadata
	// File describes the whole file, if the backend is a [PartWriter].
	File Info
	// Body delivers exactly Length bytes or fails with an *errcode.Error. A read fails if the
	// transfer stalls or its rate falls below the minimum.
	Body io.ReadCloser
	// Delimited means that a web server marks the end of Body other than by closing the connection, so that a
	// read fails if the response is cut off.
	Delimited bool
	// Warning is set when Body ends, if the content may be incomplete. See Request.AcceptUnconfirmed.
	Warning *errcode.Error
}

// Info describes the file that a response belongs to.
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

// Metadata returns what a copy of the file keeps.
func (r *Response) Metadata() content.Metadata {
	m := r.Attributes
	m.ContentType = r.ContentType
	m.ModTime = cmp.Or(m.ModTime, r.ModTime).UTC()
	return m
}

// OpenFunc is a function that is an [Opener].
type OpenFunc func(ctx context.Context, req Request) (*Response, error)

// Open calls f.
func (f OpenFunc) Open(ctx context.Context, req Request) (*Response, error) { return f(ctx, req) }

// StatByHead implements Stat with a function that accepts the method HEAD.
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
