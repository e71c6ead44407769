package backend

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"mime"
	"net/http"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"godwit/storage"
	"godwit/transfer/chars"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// This file contains helpers that PartWriters use to implement Stat and Open.

// StoredResponse returns the response to a request for a stored file. The stream must start at the request's offset. It
// is closed if the file is not the requested version.
func StoredResponse(req Request, info Info, stream io.ReadCloser) (*Response, error) {
	r := responseFor(req, info)
	otherSize := req.Offset > 0 && req.Size > 0 && req.Size != info.Size
	if otherSize || !req.Validator.Same(r.Validator) {
		_ = stream.Close()
		return nil, errChanged()
	}
	r.Body = &storedBody{ReadCloser: stream, size: info.Size, modTime: info.ModTime, left: r.Length, growing: req.Growing}
	r.Local, _ = stream.(*os.File)
	return r, nil
}

// ReadError converts an error from statting or opening a stored file.
func ReadError(err error) *errcode.Error {
	var e *errcode.Error
	switch {
	case storage.KindOf(err) == storage.ErrNotFound:
		e = MissingSource(err)
	case errors.Is(err, ErrBeyondEnd): // the file shrank
		e = errChanged()
	case errors.Is(err, ErrKeyUnusable): // object-specific only on reads; on writes, all new objects use the key
		e = StoreError(err)
		e.Code = errcode.StoreKey
	default:
		return StoreError(err)
	}
	e.Err = err
	return e
}

// BeyondEnd returns the error for opening a file at an offset past its end.
func BeyondEnd(name string) error {
	return &storage.Error{Op: "open", Name: name, Kind: storage.ErrInvalid, Err: ErrBeyondEnd}
}

func errChanged() *errcode.Error {
	return errcode.Errorf(errcode.SourceChanged, "source changed after reading started")
}

// ValidatorOf returns the validator of a stored file.
func ValidatorOf(info Info) content.Validator {
	v := content.Validator{LastModified: info.ModTime.UTC().Format(http.TimeFormat), Date: time.Now().UTC()}
	if info.ETag != "" { // an empty tag would make all versions equal
		v.ETag = `"` + info.ETag + `"`
	}
	return v
}

// responseFor returns the response to a request, without its body.
func responseFor(req Request, info Info) *Response {
	v := ValidatorOf(info)
	info.Validator = v
	headers := []place.Header{{Name: "Last-Modified", Value: v.LastModified}}
	if v.ETag != "" {
		headers = slices.Insert(headers, 0, place.Header{Name: "Etag", Value: chars.EscapeInvalid(v.ETag)})
	}
	r := &Response{
		File: info,
		// No HTTP server is involved, but the API reports status 200 and these headers for files and objects too.
		Redacted:    content.Response{ActualURL: req.URL, StatusCode: http.StatusOK, Headers: headers},
		Validator:   v,
		Size:        info.Size,
		Offset:      req.Offset,
		Length:      info.Size - req.Offset,
		Ranges:      true,
		Exact:       true,
		Checksum:    info.Checksum,
		ModTime:     info.ModTime,
		ContentType: contentType(req, info),
		Attributes:  info.Metadata,
	}
	if req.Length >= 0 {
		r.Length = min(r.Length, req.Length)
	}
	return r
}

// contentType returns the media type set by the user, falling back to the type reported by the store and then to the
// type implied by the file name.
func contentType(req Request, info Info) string {
	for _, h := range req.Headers {
		if strings.EqualFold(h.Name, "Content-Type") {
			return h.Value
		}
	}
	if info.Metadata.ContentType != "" {
		return info.Metadata.ContentType
	}
	return MediaType(place.NameInStore(req.URL))
}

// MediaType returns the media type for the extension of a file name, or "".
func MediaType(name string) string {
	extension := path.Ext(name)
	return cmp.Or(mediaTypes[strings.ToLower(extension)], mime.TypeByExtension(extension))
}

// mediaTypes overrides types that are missing or wrong in Go's table and in many system tables.
var mediaTypes = map[string]string{
	".ts":          "video/mp2t",
	".webm":        "video/webm",
	".webmanifest": "application/manifest+json",
}

// storedBody reads a range of an object, and fails if the object changes during the read.
type storedBody struct {
	io.ReadCloser
	// size and modTime are the file's attributes at the time it was opened.
	size    int64
	modTime time.Time
	left    int64
	// growing allows the file to be appended to while it is read.
	growing bool
}

// Read implements io.Reader.
func (b *storedBody) Read(p []byte) (int, error) {
	if b.left == 0 {
		return 0, io.EOF
	}
	n, err := b.ReadCloser.Read(p[:min(int64(len(p)), b.left)])
	ended := errors.Is(err, io.EOF)
	truncated := ended && int64(n) < b.left
	if b.changed() || truncated {
		return 0, errChanged()
	}
	b.left -= int64(n)
	if err != nil && !ended {
		return n, brokenRead(err)
	}
	return n, nil
}

// brokenRead returns the error for a read that failed partway through the content. The result does not wrap a
// *storage.Error, because the code writing the content would mistake that for a destination outage.
func brokenRead(err error) *errcode.Error {
	e := *StoreError(err)
	if cause, ok := errors.AsType[*storage.Error](err); ok {
		e.Err = cause.Err
	}
	return &e
}

// changed reports whether a file was written to since it was opened.
func (b *storedBody) changed() bool {
	file, isFile := b.ReadCloser.(interface{ Stat() (fs.FileInfo, error) })
	if !isFile {
		return false
	}
	now, err := file.Stat()
	if err == nil && b.growing {
		return now.Size() < b.size
	}
	return err == nil && (now.Size() != b.size || !now.ModTime().Equal(b.modTime))
}
