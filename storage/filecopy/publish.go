package filecopy

import (
	"bytes"
	"context"
	"io"
	"io/fs"
	"net/url"
	"time"

	"godwit/storage/backend"
	"godwit/storage/backend/upload"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/request"
)

// Target is a copy's destination and the options for publishing it.
type Target struct {
	// Backend is a [backend.PartWriter], or the [backend.StreamWriter] of a file server.
	Backend backend.Backend
	At      backend.Location
	// A file server uses only the Token, Size, Replace, ExactMode and Metadata options. The temporary file name is
	// derived from the token, so that a later attempt can find it without stored state.
	backend.CompleteOptions

	// InPlace writes directly to the final name on a file server, without a temporary file.
	InPlace bool
	// Alternate selects the second of two temporary names on a file server. Consecutive attempts must use different
	// names, because a delayed request from an interrupted attempt could otherwise truncate the new attempt's file.
	Alternate bool
	// NoMetadata drops the headers and the user metadata of the source.
	NoMetadata bool
	// HasAll is set by [Inherit] if the copy is guaranteed to get all of the source's attributes.
	HasAll bool
	// original is the object whose metadata [Inherit] has set, or nil.
	original *content.Object
	// duplicate is true if the target is written by [Duplicate].
	duplicate bool
}

// Publish writes a file, which appears under its name only once it is complete. The target's size and checksum are
// taken from f. The result is empty if the backend returns no information about the written file.
//
// If f is nil, Publish only confirms that an earlier call succeeded; see [backend.PartWriter].
func Publish(ctx context.Context, f *File, to Target) (backend.Info, error) {
	if to.NoMetadata {
		to.Metadata = to.Metadata.WithoutHeaders()
	}
	var data []byte
	if f != nil {
		data = f.data
		to.Size = int64(len(data))
		to.CRC64 = f.crc
		to.Check = to.Check || f.hasChecksum
	}
	if store, ok := to.Backend.(backend.PartWriter); ok {
		return store.Put(ctx, to.At, data, to.CompleteOptions)
	}
	if f == nil {
		return backend.Info{}, errcode.Errorf(errcode.UploadLost, "cannot confirm an earlier write on a file server")
	}
	return backend.Info{}, stream(ctx, to, func(_ context.Context, offset, length int64) (io.ReadCloser, error) {
		return io.NopCloser(bytes.NewReader(data[offset : offset+length])), nil
	})
}

// openRange opens a byte range of the content being uploaded.
type openRange func(ctx context.Context, offset, length int64) (io.ReadCloser, error)

// stream uploads content to a file server.
func stream(ctx context.Context, to Target, open openRange) error {
	server, ok := to.Backend.(backend.StreamWriter)
	if !ok {
		return errcode.Errorf(errcode.StoreInvalid, "unsupported destination type for copying")
	}
	u, err := to.upload()
	if err != nil {
		return err
	}
	u.Open = open
	ignored := upload.Progress{Confirmed: func(int64, time.Time) {}, PartSent: func(outgoing.SessionPart) {}}
	_, failure := server.Send(ctx, u, 0, ignored)
	if failure == nil {
		return nil
	}
	if failure.Err.Code != errcode.Login {
		_ = server.Discard(ctx, u, u.Session.URL) // best effort; the next attempt also removes the temporary file
	}
	return failure.Err
}

// Discard removes the temporary file that an interrupted write to a target may have left.
func Discard(ctx context.Context, to Target) error {
	switch b := to.Backend.(type) {
	case backend.FileSystem:
		return b.DiscardPut(ctx, to.At, to.Token)
	case backend.StreamWriter:
		u, err := to.upload()
		if err != nil {
			return err
		}
		if e := b.Discard(ctx, u, u.Session.URL); e != nil {
			return e
		}
	}
	return nil
}

// upload returns an Upload that writes to the target on a file server. The caller must supply the content.
func (to *Target) upload() (*upload.Upload, error) {
	destination, err := url.Parse(to.At.URL())
	if err != nil {
		return nil, errcode.Errorf(errcode.PathInvalid, "path does not form a valid URL")
	}
	u := &upload.Upload{
		URL:         to.At.URL(),
		Headers:     to.At.Headers,
		Network:     to.At.Network,
		Size:        to.Size,
		Replace:     to.Replace,
		Mode:        func() fs.FileMode { return fs.FileMode(to.Metadata.ModeOrZero()) },
		ExactMode:   to.ExactMode,
		Duplicate:   to.duplicate,
		Connections: 1,
		Outgoing: request.Outgoing{
			InPlace:   to.InPlace,
			SourcePin: request.Pin{Modified: to.Metadata.ModTime},
		},
	}
	token := to.Token
	if to.Alternate {
		token += "b"
	}
	if !to.InPlace {
		u.Session.URL = upload.PartialURL(destination, token)
	}
	return u, nil
}
