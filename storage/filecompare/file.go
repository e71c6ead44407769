package filecompare

import (
	"context"
	"io"
	"time"

	"godwit/internal/panics"
	"godwit/storage/backend"
	"godwit/storage/filecopy"
	"godwit/transfer/content"
	"godwit/transfer/evidence"
)

// File is one side of a comparison, with its known metadata.
type File struct {
	evidence.File
	// ReadTo writes the content to w, and returns its CRC-64/NVME and its size. The caller may replace it.
	ReadTo func(ctx context.Context, w io.Writer) (crc uint64, size int64, err error)
	// CRC64 is the CRC-64/NVME of the content, if HasCRC64 is set.
	CRC64    uint64
	HasCRC64 bool
	// Failed is set if the file could not be read.
	Failed bool
	// KeepUnopened prevents the file from being opened if it is on an SFTP server that may delete files once they are
	// read. Attempts to read such a file fail with [backend.ErrDeclined].
	KeepUnopened bool
	// Unversioned is [backend.Request.Unversioned].
	Unversioned bool

	backend backend.Backend
	at      backend.Location
	version content.Version
}

// NewBareFile returns a File for version v of the file at the given location. The File starts without checksums and
// never asks the backend for any. Reading it fails with checksum.mismatch if it does not match the expected checksums,
// and with source.changed if it is an object that has since been replaced.
func NewBareFile(b backend.Backend, at backend.Location, v content.Version, expected ...content.Checksum) *File {
	f := &File{backend: b, at: at, version: v}
	f.ReadTo = func(ctx context.Context, w io.Writer) (uint64, int64, error) { return f.copyTo(ctx, w, expected) }
	f.Size = v.Size
	f.Time = v
	f.Local = at.Scheme().IsLocal()
	return f
}

// NewFile is like [NewBareFile], but adds the checksum implied by the ETag, if any, and allows querying a bucket for
// others.
func NewFile(b backend.Backend, at backend.Location, v content.Version, expected ...content.Checksum) *File {
	f := NewBareFile(b, at, v, expected...)
	scheme := at.Scheme()
	switch {
	case scheme.Hashes:
		f.Add(content.RepositoryChecksum(v.ETag, v.Size), evidence.Computed)
	case scheme.HasBuckets():
		f.Describable = true
		f.Time.ModTime = time.Time{} // it is only the upload time
		if v.MD5() != "" {
			f.Add(content.TagChecksum(v.ETag), evidence.Tag)
		}
	case v.MD5() != "" && !f.Local: // a web server may derive such an ETag from the modification time
		f.Add(content.TagChecksum(v.ETag), evidence.Stored)
	}
	return f
}

// Forget discards the file's checksums and prevents querying the backend for them.
func (f *File) Forget() {
	f.Sums = nil
	f.Describable = false
}

// SetCRC64 records the CRC-64/NVME that was computed from the content.
func (f *File) SetCRC64(crc uint64) {
	f.CRC64 = crc
	f.HasCRC64 = true
	f.replace(content.CRC64Checksum(crc))
}

// Learn records an object's checksums and modification time from a Stat result. It does nothing for files outside
// object stores.
func (f *File) Learn(object backend.Info) {
	if !f.at.Scheme().HasBuckets() {
		return
	}
	f.Forget()
	if object.HasCRC64 {
		f.SetCRC64(object.CRC64)
	}
	if object.Checksum.Algorithm == "md5" {
		f.Add(object.Checksum, evidence.Stored)
	} else {
		f.Add(object.Checksum, evidence.Computed)
	}
	var tag content.Checksum
	if !object.OpaqueETag {
		tag = content.TagChecksum(object.ETag)
	}
	f.Add(tag, evidence.Tag)
	if tag.Algorithm != "md5" {
		f.Add(object.NotedMD5, evidence.Noted)
	}
	f.Time.ModTime = object.Metadata.ModTime
	f.Undated = f.Time.ModTime.Equal(object.ModTime)
	if f.Time.ModTime.Nanosecond() != 0 {
		f.Time.Precision = time.Microsecond
	}
}

func (f *File) copyTo(ctx context.Context, w io.Writer, expected []content.Checksum) (crc uint64, size int64, err error) {
	req := f.at.Request()
	req.Whole = f.at.Scheme().OverHTTP()
	req.KnownSize = f.version.Size
	req.Unversioned = f.Unversioned
	if f.at.Scheme().HasBuckets() && f.version.ETag != "" {
		req.Validator.ETag = `"` + f.version.ETag + `"`
	}
	if f.KeepUnopened && f.at.Scheme().SSH {
		req.BeforeOpen = backend.Decline
	}
	resp, err := f.backend.Open(ctx, req)
	if err != nil {
		return 0, 0, err
	}
	defer func() { _ = resp.Body.Close() }()
	if f.Local { // local reads ignore ctx
		defer context.AfterFunc(ctx, panics.Guard(ctx, func() { _ = resp.Body.Close() }))()
	}
	r := filecopy.NewReader(resp.Body, resp.Size)
	for _, sum := range expected {
		r.Expect(sum)
	}
	if _, err := io.Copy(w, r); err != nil {
		return 0, 0, backend.AsError(err)
	}
	return r.CRC64(), r.Len(), nil
}
