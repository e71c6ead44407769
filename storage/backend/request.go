package backend

import (
	"context"
	"io"
	"net/http"
	"time"

	"godwit/internal/network"
	"godwit/transfer/content"
	"godwit/transfer/remote"
)

// Request asks for a range of a source.
type Request struct {
	// URL is canonical (see locator.NormalizeURL). It may carry a secret query.
	URL string
	// Method is GET unless the user chose another.
	Method string
	// Headers are the user's. Those that may hold credentials, and Host, are sent to
	// the exact origin of Home only.
	Headers []remote.Header
	// Home is the URL that the headers were given for, "" for URL itself.
	Home string
	// Network is how the server is reached.
	Network remote.Network
	Body    []byte
	// OpenBody delivers a body of BodySize bytes in place of Body, anew for each
	// request that is made; nil for none. An *errcode.Error of it is Open's.
	OpenBody func() (io.ReadCloser, error)
	BodySize int64
	// Offset is the first byte wanted; Length how many, or content.UnknownSize
	// for all to the end.
	Offset, Length int64
	// Validator is what the bytes must belong to; empty for a first request.
	Validator content.Validator
	// Size is what the size of the whole content must be, or
	// content.UnknownSize.
	Size int64
	// Whole asks for the content without a Range header. A file on an SFTP or FTP server is read
	// to its end, whatever size the server reports.
	Whole bool
	// Growing, together with Whole, accepts a file that is appended to while it is read. The body has
	// at least what the file had when it was opened.
	Growing bool
	// Retain says that more ranges may be requested until the context ends, so that a file must
	// stay open: some servers remove a file when it is closed.
	Retain bool
	// Unprotected lets a redirect lead from https to http.
	Unprotected bool
}

// DescribesOnly reports whether a request asks for no content. Only SFTP and FTP servers are asked
// for a range of length 0.
func (r *Request) DescribesOnly() bool { return r.Method == http.MethodHead || r.Length == 0 }

// Retried returns the context for requests that repeat a login which was refused up to some time. Without
// it, backends remember a refused login for a while and do not send it again.
func Retried(ctx context.Context, refused time.Time) context.Context {
	return network.Retried(ctx, refused)
}

// Response is an accepted answer whose body is being delivered.
type Response struct {
	// Shown is the part of the answer that is safe to show.
	Shown     remote.Response
	Validator content.Validator
	// Size is that of the whole content in bytes, or content.UnknownSize.
	Size int64
	// ReportedSize is the size that an SFTP or FTP server has reported, which may be wrong.
	ReportedSize int64
	// Offset is where the body begins: Request.Offset, or 0 when the server
	// sent everything.
	Offset int64
	// Length is how many bytes the body will have, or content.UnknownSize.
	Length int64
	// Ranges tells that the server serves ranges of this content.
	Ranges bool
	// Stored: the body comes from a store of this node, not from the server. A body that has both
	// updates the field with each read.
	Stored bool
	// Exact: the body begins at Offset for certain. Some servers only say so.
	Exact bool
	// Checksum is the digest that came along of the whole content, the zero one for
	// none.
	Checksum content.Checksum
	// ModTime is the Last-Modified date, or zero.
	ModTime     time.Time
	ContentType string
	// Body delivers exactly Length bytes or fails with an *errcode.Error. Reads
	// are watched: a stall or a rate under the minimum fails them.
	Body io.ReadCloser
}

// Info describes the file that a response belongs to.
func (r *Response) Info() Info {
	return Info{Size: r.Size, ModTime: r.ModTime, Precision: time.Second, ETag: r.Validator.ETag, Validator: r.Validator}
}

// StatByHead implements Stat for a backend whose Open accepts the method HEAD.
func StatByHead(ctx context.Context, b Backend, at Location) (Info, error) {
	req := at.Request()
	req.Method = http.MethodHead
	r, err := b.Open(ctx, req)
	if err != nil {
		return Info{}, err
	}
	_ = r.Body.Close() // the body is empty
	return r.Info(), nil
}
