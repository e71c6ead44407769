package places

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"mime"
	"net/http" //nolint:depguard // its words only: no request is made here
	"path"
	"slices"
	"strings"
	"time"

	"godwit/actors/fetch"
	"godwit/actors/record"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/locator"
	"godwit/transfer/remote"
	"godwit/transfer/request"
)

// Source returns the source of a download.
func (s Stores) Source(spec *request.Spec) fetch.Opener {
	if !locator.InStore(spec.Source) {
		return s.forTransfer(spec).Servers
	}
	return storedSource{s.Of(spec, spec.Source)}
}

// storedSource reads from a store as from a server with ranges.
type storedSource struct{ store storage.ObjectStore }

// Open implements [fetch.Opener].
func (s storedSource) Open(ctx context.Context, req backend.Request) (*backend.Response, error) {
	if s.store == nil {
		return nil, NoStoreFor(req.URL)
	}
	body, info, err := s.store.Open(ctx, Name(req.URL), req.Offset)
	switch kind := storage.KindOf(err); {
	case kind == storage.ErrNotFound:
		return nil, errcode.Errorf(errcode.SourceMissing, "there is nothing at the source")
	case kind == storage.ErrInvalid && req.Offset > 0:
		return nil, storedChange()
	case err != nil:
		return nil, record.StoreError(err)
	}
	found := storedAnswer(req, info)
	if !req.Validator.Same(found.Validator) || req.Offset > 0 && req.Size > 0 && req.Size != info.Size {
		_ = body.Close()
		return nil, storedChange()
	}
	found.Body = &storedContent{ReadCloser: body, info: info, left: found.Length}
	return found, nil
}

// NoStoreFor returns the error for a source without a store.
func NoStoreFor(source string) *errcode.Error {
	return errcode.Errorf(errcode.URLScheme, "this node has no store for %s:// sources", Scheme(source))
}

func storedChange() *errcode.Error {
	return errcode.Errorf(errcode.SourceChanged, "the source has changed since its first bytes were read")
}

// storedAnswer returns the response of a server for a stored object.
func storedAnswer(req backend.Request, info storage.ObjectInfo) *backend.Response {
	now := time.Now().UTC()
	v := content.Validator{LastModified: info.ModTime.UTC().Format(http.TimeFormat), Date: now}
	headers := []remote.Header{{Name: "Last-Modified", Value: v.LastModified}}
	if info.ETag != "" { // an empty tag would make all versions equal
		v.ETag = `"` + info.ETag + `"`
		headers = slices.Insert(headers, 0, remote.Header{Name: "Etag", Value: v.ETag})
	}
	found := &backend.Response{
		Shown:     remote.Response{ActualURL: req.URL, StatusCode: http.StatusOK, Headers: headers},
		Validator: v, Size: info.Size, Offset: req.Offset, Length: info.Size - req.Offset, Ranges: true, Exact: true,
		ModTime: info.ModTime, ContentType: storedType(req, info),
	}
	if req.Length >= 0 {
		found.Length = min(found.Length, req.Length)
	}
	return found
}

// storedType returns the media type from the user, from the store, or for the file name.
func storedType(req backend.Request, info storage.ObjectInfo) string {
	for _, h := range req.Headers {
		if strings.EqualFold(h.Name, "Content-Type") {
			return h.Value
		}
	}
	if info.ContentType != "" {
		return info.ContentType
	}
	return mime.TypeByExtension(path.Ext(Name(req.URL)))
}

// storedContent reads an object, and fails if it changes meanwhile.
type storedContent struct {
	io.ReadCloser
	info storage.ObjectInfo
	left int64
}

// Read implements io.Reader.
func (b *storedContent) Read(p []byte) (int, error) {
	if b.left == 0 {
		return 0, io.EOF
	}
	n, err := b.ReadCloser.Read(p[:min(int64(len(p)), b.left)])
	b.left -= int64(n)
	ended := errors.Is(err, io.EOF)
	switch {
	case b.changed(), ended && b.left > 0:
		return 0, storedChange()
	case err == nil, ended:
		return n, nil
	}
	return n, record.StoreError(err)
}

// changed reports whether a file was written to since it was opened.
func (b *storedContent) changed() bool {
	file, isFile := b.ReadCloser.(interface{ Stat() (fs.FileInfo, error) })
	if !isFile {
		return false
	}
	now, err := file.Stat()
	return err == nil && (now.Size() != b.info.Size || !now.ModTime().Equal(b.info.ModTime))
}
