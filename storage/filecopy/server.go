package filecopy

import (
	"context"
	"io"
	"net/http"
	"time"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/content"
)

// Source is a file version that is copied without being loaded into memory.
type Source struct {
	Backend backend.Opener
	At      backend.Location
	Version content.Version
}

// OnServer performs a server-side copy and publishes the result. It fails with [storage.ErrUnsupported] unless the
// backend is a [backend.Copier] and the version has an ETag.
//
// If to.Size is unknown, the copy gets the source's size and metadata. If to.Check is set, a copy made by an earlier
// attempt counts as success even if the source is gone.
func OnServer(ctx context.Context, from Source, to Target) (backend.Info, error) {
	to.NoCRC64 = true
	if to.Check {
		if info, err := Publish(ctx, nil, to); err == nil {
			return info, nil
		}
	}
	server, ok := to.Backend.(backend.Copier)
	if !ok || from.Version.ETag == "" {
		return backend.Info{}, &storage.Error{Op: "copy", Name: from.At.Name(), Kind: storage.ErrUnsupported}
	}
	var original backend.Info
	isDescribed := to.original != nil && to.original.ETag == from.Version.ETag
	if isDescribed && to.Size < 0 && from.Version.Size >= 0 {
		original = backend.Info{CRC64: to.original.CRC64, HasCRC64: to.original.HasCRC64}
		to.Size = from.Version.Size
	} else if to.Size < 0 || to.Check { // the stored record does not include all metadata
		req := from.At.Request()
		req.Length = 0
		req.Validator.ETag = `"` + from.Version.ETag + `"`
		resp, err := from.Backend.Open(ctx, req)
		if err != nil {
			return backend.Info{}, err
		}
		_ = resp.Body.Close() // the body is empty
		original = resp.File
		to.Size = resp.Size
		if to.original == nil {
			to.Metadata = resp.Metadata()
		}
	}
	if to.NoMetadata {
		to.Metadata = to.Metadata.WithoutHeaders()
	}
	version := backend.CopySource{URL: from.At.URL(), ETag: from.Version.ETag}
	copied, err := server.CopyFile(ctx, version, to.At, to.CompleteOptions)
	if err == nil && original.HasCRC64 {
		copied.CRC64 = original.CRC64
		copied.HasCRC64 = true
	}
	return copied, err
}

// Duplicate copies a file of known size, with its metadata and attributes, to another name on the same server. File
// servers have no server-side copy, so the content is downloaded and uploaded again.
func Duplicate(ctx context.Context, from Source, to Target) error {
	if server, ok := to.Backend.(backend.Copier); ok {
		if err := Inherit(ctx, from, &to); err != nil {
			return err
		}
		version := backend.CopySource{URL: from.At.URL(), ETag: from.Version.ETag}
		err := server.Duplicate(ctx, version, to.At, to.CompleteOptions)
		sentTags := len(to.Inherited.Tags) > 0 && !to.NoMetadata
		if err == nil && sentTags && !to.HasAll { // some servers accept tags and drop them
			_, err = CheckAttributes(ctx, from, to, "")
		}
		return err
	}
	to.Size = from.Version.Size
	if store, ok := to.Backend.(backend.PartWriter); ok {
		return duplicateInParts(ctx, from, store, to)
	}
	to.Metadata = content.Metadata{ModTime: from.Version.ModTime}
	to.duplicate = true
	if from.At.Scheme().SSH {
		req := from.At.Request()
		req.Method = http.MethodHead
		resp, err := from.Backend.Open(ctx, req)
		if err != nil {
			return err
		}
		_ = resp.Body.Close() // the body is empty
		to.Metadata = resp.Metadata()
	} else if server, ok := from.Backend.(backend.ModeSetter); ok { // FTP reports permissions only on request
		info, err := server.Describe(ctx, from.At)
		if err != nil {
			return err
		}
		to.Metadata.Mode = uint32(info.Mode)
		to.Metadata.HasMode = info.Mode != 0
	}
	return stream(ctx, to, func(ctx context.Context, offset, length int64) (io.ReadCloser, error) {
		req := from.At.Request()
		req.Offset = offset
		req.Size = to.Size
		resp, err := from.Backend.Open(ctx, req)
		if err != nil {
			return nil, err
		}
		read := content.Version{Size: resp.Size, ModTime: resp.ModTime, Precision: time.Second}
		hasRange := resp.Offset == offset && resp.Length >= length
		if !hasRange || from.Version.Compare(&read) == content.Unequal {
			_ = resp.Body.Close() // discard the response
			return nil, errChanged()
		}
		return resp.Body, nil
	})
}

// duplicateInParts is [Duplicate] for a store without server-side copy.
func duplicateInParts(ctx context.Context, from Source, store backend.PartWriter, to Target) error {
	resp, err := from.Backend.Open(ctx, from.At.Request())
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()
	if now := resp.Validator.Version(resp.Size); from.Version.Compare(&now) == content.Unequal {
		return errChanged()
	}
	to.Metadata = resp.Metadata()
	if to.Size == 0 {
		_, err := Publish(ctx, FileOf([]byte{}), to)
		return err
	}
	upload := backend.Multipart{Store: store, At: to.At, Options: to.CompleteOptions, Retry: true}
	_, err = upload.PublishFrom(ctx, NewReader(resp.Body, to.Size))
	return err
}
