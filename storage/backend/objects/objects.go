// Package objects implements the backend contract on a [backend.ObjectStore]. The backends for files
// and for S3 are built on it.
package objects

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"mime"
	"net/http"
	"path"
	"slices"
	"strings"
	"time"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// Backend is a [backend.PartWriter] and a [backend.Remover].
type Backend struct {
	Store backend.ObjectStore
	// Precision is the granularity of the modification times of the store.
	Precision time.Duration
}

// Name returns the name within its store of the object at a URL.
func Name(url string) string { return place.NameInStore(url) }

// Parts implements [backend.PartWriter].
func (b Backend) Parts() backend.ObjectStore { return b.Store }

// Remove implements [backend.Remover].
func (b Backend) Remove(ctx context.Context, at backend.Location) error {
	if err := b.Store.Delete(ctx, Name(at.URL)); err != nil {
		return backend.StoreError(err)
	}
	return nil
}

// Stat implements [backend.Backend].
func (b Backend) Stat(ctx context.Context, at backend.Location) (backend.Info, error) {
	info, err := b.Store.Stat(ctx, Name(at.URL))
	if err != nil {
		return backend.Info{}, readError(err)
	}
	return backend.Info{
		Size: info.Size, ModTime: info.ModTime, Precision: b.Precision, ETag: info.ETag,
		Validator: validatorOf(info), Changed: info.Changed, Mode: fs.FileMode(info.Metadata.Mode),
	}, nil
}

// Open implements [backend.Backend].
func (b Backend) Open(ctx context.Context, req backend.Request) (*backend.Response, error) {
	stream, info, err := b.open(ctx, req)
	switch {
	case storage.KindOf(err) == storage.ErrInvalid && req.Offset > 0:
		return nil, errChanged()
	case err != nil:
		return nil, readError(err)
	}
	r := responseFor(req, info)
	if !req.Validator.Same(r.Validator) || req.Offset > 0 && req.Size > 0 && req.Size != info.Size {
		_ = stream.Close()
		return nil, errChanged()
	}
	r.Body = &body{ReadCloser: stream, info: info, left: r.Length, growing: req.Growing}
	return r, nil
}

// open opens the requested range of an object. It passes the end of the range to the store if the
// store is a backend.RangeOpener.
func (b Backend) open(ctx context.Context, req backend.Request) (io.ReadCloser, backend.ObjectInfo, error) {
	if req.Length == 0 {
		info, err := b.Store.Stat(ctx, place.NameInStore(req.URL))
		return http.NoBody, info, err
	}
	if ranges, ok := b.Store.(backend.RangeOpener); ok && req.Length > 0 {
		return ranges.OpenRange(ctx, Name(req.URL), req.Offset, req.Length)
	}
	return b.Store.Open(ctx, Name(req.URL), req.Offset)
}

func readError(err error) *errcode.Error {
	if storage.KindOf(err) == storage.ErrNotFound {
		return backend.MissingSource(err)
	}
	return backend.StoreError(err)
}

func errChanged() *errcode.Error {
	return errcode.Errorf(errcode.SourceChanged, "the source has changed since its first bytes were read")
}

func validatorOf(info backend.ObjectInfo) content.Validator {
	v := content.Validator{LastModified: info.ModTime.UTC().Format(http.TimeFormat), Date: time.Now().UTC()}
	if info.ETag != "" { // an empty tag would make all versions equal
		v.ETag = `"` + info.ETag + `"`
	}
	return v
}

// responseFor returns the response to a request, without its body.
func responseFor(req backend.Request, info backend.ObjectInfo) *backend.Response {
	v := validatorOf(info)
	headers := []place.Header{{Name: "Last-Modified", Value: v.LastModified}}
	if v.ETag != "" {
		headers = slices.Insert(headers, 0, place.Header{Name: "Etag", Value: v.ETag})
	}
	r := &backend.Response{
		// Although no HTTP server is involved, the released API reports status 200 and these
		// headers for a file or object.
		Shown:     content.Response{ActualURL: req.URL, StatusCode: http.StatusOK, Headers: headers},
		Validator: v, Size: info.Size, Offset: req.Offset, Length: info.Size - req.Offset, Ranges: true, Exact: true,
		ModTime: info.ModTime, ContentType: contentType(req, info), Attributes: info.Metadata,
	}
	if req.Length >= 0 {
		r.Length = min(r.Length, req.Length)
	}
	return r
}

// contentType returns the media type that the user has set, or else the type that the store
// reports, or else the type that the file name suggests.
func contentType(req backend.Request, info backend.ObjectInfo) string {
	for _, h := range req.Headers {
		if strings.EqualFold(h.Name, "Content-Type") {
			return h.Value
		}
	}
	if info.Metadata.ContentType != "" {
		return info.Metadata.ContentType
	}
	return mime.TypeByExtension(path.Ext(Name(req.URL)))
}

// body reads a range of an object, and fails if the object changes meanwhile.
type body struct {
	io.ReadCloser
	info backend.ObjectInfo
	left int64
	// growing allows the file to be appended to while it is read.
	growing bool
}

// Read implements io.Reader.
func (b *body) Read(p []byte) (int, error) {
	if b.left == 0 {
		return 0, io.EOF
	}
	n, err := b.ReadCloser.Read(p[:min(int64(len(p)), b.left)])
	ended := errors.Is(err, io.EOF)
	if b.changed() || ended && int64(n) < b.left {
		return 0, errChanged()
	}
	b.left -= int64(n)
	if err != nil && !ended {
		return n, brokenRead(err)
	}
	return n, nil
}

// brokenRead returns the error for a read that has failed within the content. The result wraps no
// *storage.Error, which the writer of the content would take for an outage of the destination.
func brokenRead(err error) *errcode.Error {
	e := *backend.StoreError(err)
	if cause, ok := errors.AsType[*storage.Error](err); ok {
		e.Err = cause.Err
	}
	return &e
}

// changed reports whether a file was written to since it was opened.
func (b *body) changed() bool {
	file, isFile := b.ReadCloser.(interface{ Stat() (fs.FileInfo, error) })
	if !isFile {
		return false
	}
	now, err := file.Stat()
	if err == nil && b.growing {
		return now.Size() < b.info.Size
	}
	return err == nil && (now.Size() != b.info.Size || !now.ModTime().Equal(b.info.ModTime))
}
