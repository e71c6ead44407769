package syncio

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"net/url"
	"path"
	"time"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/fileserver"
	"godwit/storage/backend/upload"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/request"
	"godwit/transfer/syncs"
)

// isExists reports whether a write failed because its name already exists.
func isExists(err error) bool {
	return err != nil && backend.AsError(err).Code == errcode.DestExists
}

// put publishes content in the store of the destination, and returns its version.
func (t *task) put(ctx context.Context, data []byte, from *reader, replace bool) (content.Version, error) {
	x := t.destination
	opts := backend.CompleteOptions{
		Token: t.token(t.Path), Size: from.size, CRC64: from.crc.Sum64(), Replace: replace,
		Metadata: from.metadata, Header: t.header, ExactMode: t.spec.Perms, ReplaceETag: t.replacedETag(),
		TrustServer: !t.doubt, // the listing has shown that the name is free
	}
	if !replace && t.unconditional.Load() {
		if there, err := x.stat(ctx, t.Path); err != nil {
			return content.Version{}, err
		} else if there != nil {
			return content.Version{}, storageExists(x.name(t.Path))
		}
		opts.Replace = true
	}
	info, err := x.store.Put(ctx, x.at(t.Path), data, opts)
	if errors.Is(err, storage.ErrUnsupported) && !opts.Replace && x.files == nil {
		t.unconditional.Store(true)
		return t.put(ctx, data, from, replace)
	}
	if storage.KindOf(err) == storage.ErrMismatch {
		return content.Version{}, t.overtaken(ctx)
	}
	if err == nil && info.ETag == "" {
		return x.written(ctx, t.Path)
	}
	return x.version(info), err
}

func storageExists(name string) error {
	return &storage.Error{Op: "put", Name: name, Kind: storage.ErrExists}
}

// written returns the version of a file that was just written.
func (x *end) written(ctx context.Context, path string) (content.Version, error) {
	v, err := x.stat(ctx, path)
	switch {
	case err != nil:
		return content.Version{}, err
	case v == nil:
		return content.Version{}, fileserver.Vanished()
	}
	return *v, nil
}

// upload returns an upload to a file server. The name of its temporary file is derived from the
// token, so that a later attempt finds that file without a record.
func (x *end) upload(name, token string) (*upload.Upload, error) {
	at := x.at(name)
	destination, err := url.Parse(at.URL())
	if err != nil {
		return nil, errcode.Errorf(errcode.PathInvalid, "the path does not form a valid URL")
	}
	u := &upload.Upload{
		URL: at.URL(), Headers: at.Headers, Network: at.Network, Name: path.Base(name), Connections: 1,
		Outgoing: request.Outgoing{Name: name, InPlace: x.inPlace},
	}
	if !x.inPlace {
		u.Session.URL = fileserver.PartialURL(destination, token)
	}
	return u, nil
}

// send writes a file with the given size and metadata to a file server.
func (x *end) send(ctx context.Context, name, token string, size int64, m content.Metadata, replace bool, open func(ctx context.Context, offset, length int64) (io.ReadCloser, error)) error {
	u, err := x.upload(name, token)
	if err != nil {
		return err
	}
	u.Size = size
	u.Open = open
	u.Replace = replace
	u.Outgoing.SourcePin.Modified = m.ModTime
	u.Mode = func() fs.FileMode { return fs.FileMode(m.Mode) }
	progress := upload.Progress{Confirmed: func(int64, time.Time) {}, PartSent: func(outgoing.SessionPart) {}}
	w := x.Backend.(backend.StreamWriter)
	_, f := w.Send(ctx, u, 0, progress)
	if f == nil {
		return nil
	}
	if f.Err.Code != errcode.Login {
		_ = w.Discard(ctx, u, u.Session.URL) // the next attempt removes the temporary file otherwise
	}
	return f.Err
}

// discard removes the temporary file that an interrupted write may have left.
func (x *end) discard(ctx context.Context, name, token string) error {
	if x.files != nil {
		return x.files.DiscardPut(ctx, x.at(name), token)
	}
	w, streams := x.Backend.(backend.StreamWriter)
	if !streams {
		return nil
	}
	u, err := x.upload(name, token)
	if err != nil {
		return err
	}
	if e := w.Discard(ctx, u, u.Session.URL); e != nil && StopsRun(e) {
		return e
	}
	return nil
}

// Discard removes the temporary files of the pending entries, for a run that is canceled after a
// crash.
func (m *Mirror) Discard(ctx context.Context, entries []syncs.Entry) error {
	for i := range entries {
		if entries[i].Action == syncs.NoAction {
			continue
		}
		if err := m.destination.discard(ctx, entries[i].Path, m.token(entries[i].Path)); err != nil {
			return backend.AsError(err)
		}
	}
	return nil
}
