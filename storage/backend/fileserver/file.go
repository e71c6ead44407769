package fileserver

import (
	"io/fs"
	"net/http"
	"time"

	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// File holds the attributes that a server reports for a file.
type File struct {
	// Size is in bytes, or content.UnknownSize.
	Size int64
	// Modified is zero if the server does not report it.
	Modified time.Time
	// Mode holds the permission bits, or 0 if the server does not report them.
	Mode fs.FileMode
}

// UnknownFile is a File for which the server reported no attributes.
var UnknownFile = File{Size: content.UnknownSize}

// Answer builds the response to req from the file's attributes, leaving the body to the caller. It returns an error if
// the size or modification time shows that the file is not the requested version.
func (f File) Answer(req backend.Request) (*backend.Response, *errcode.Error) {
	now := time.Now().UTC().Truncate(time.Second)
	r := &backend.Response{
		Redacted:   content.Response{ActualURL: place.RedactURL(req.URL)},
		Validator:  content.Validator{Date: now},
		Size:       f.Size,
		Offset:     req.Offset,
		Length:     f.Size - req.Offset,
		Ranges:     true,
		ModTime:    f.Modified,
		Attributes: content.Metadata{Mode: uint32(f.Mode), HasMode: f.Mode != 0},
	}
	if !f.Modified.IsZero() {
		r.Validator.LastModified = f.Modified.UTC().Format(http.TimeFormat)
		r.Redacted.Headers = []place.Header{{Name: "Last-Modified", Value: r.Validator.LastModified}}
	}
	if e := backend.CheckVersion(req.Validator, r.Validator); e != nil {
		return nil, e
	}
	lacksSize := req.Size >= 0 && f.Size < 0
	if backend.LacksVersion(req.Validator, r.Validator) || lacksSize {
		return nil, errcode.Errorf(errcode.Range, "server no longer reports the file's size and modification time")
	}
	startsPastEnd := f.Size >= 0 && req.Offset > f.Size
	if content.SizesDiffer(req.Size, f.Size) || startsPastEnd {
		return nil, backend.Changed("size differs")
	}
	readsWhole := req.Whole && !req.DescribesOnly()
	if f.Size < 0 || readsWhole {
		r.Size = content.UnknownSize
		r.Offset = 0
		r.Length = content.UnknownSize
		r.Ranges = false
	} else if req.Length >= 0 {
		r.Length = min(r.Length, req.Length)
	}
	if req.DescribesOnly() {
		r.Length = 0
	}
	return r, nil
}

// Announce is like Answer, but is called before the file is opened. It also calls req.BeforeOpen, which gives the
// caller a chance to prevent the open.
func (f File) Announce(req backend.Request) (*backend.Response, *errcode.Error) {
	r, e := f.Answer(req)
	if e != nil || req.BeforeOpen == nil || req.DescribesOnly() {
		return r, e
	}
	info := r.Info()
	info.Size = f.Size
	return r, req.BeforeOpen(info)
}
