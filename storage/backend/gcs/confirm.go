package gcs

import (
	"context"
	"errors"

	"godwit/storage"
	"godwit/storage/backend"
)

// write describes an object that is about to be written.
type write struct {
	name string
	opts backend.CompleteOptions
	// crc is the encoded CRC-32C of the content, or "" if it is not known.
	crc string
}

// hasContent reports whether o has the expected size and, if one is known, the expected checksum.
func (w *write) hasContent(o *object) bool {
	hasBothCRCs := w.crc != "" && o.CRC32C != ""
	crcDiffers := hasBothCRCs && o.CRC32C != w.crc
	return o.Size == w.opts.Size && !crcDiffers
}

// hasToken reports whether o carries the token of this write.
func (w *write) hasToken(o *object) bool {
	return w.opts.Token != "" && o.Metadata[tokenKey] == w.opts.Token
}

// result returns the Info for o, which must be the object that w created.
func (w *write) result(o *object) backend.Info {
	info := o.info()
	if w.crc != "" && o.CRC32C == w.crc {
		info.CRC64 = w.opts.CRC64
		info.HasCRC64 = true
		info.Verified = true
	}
	return info
}

// verify checks a newly written object and removes it if the content does not match. Google never publishes content
// with a wrong checksum, but emulators do.
func (c *client) verify(ctx context.Context, w write, o *object) (backend.Info, error) {
	if w.hasContent(o) {
		return w.result(o), nil
	}
	cause := errors.New("stored content does not match the uploaded data")
	cause = errors.Join(cause, c.remove(ctx, w.name, o.Generation))
	return backend.Info{}, &storage.Error{Op: "verify", Name: w.name, Kind: storage.ErrCorrupt, Err: cause}
}

// confirm checks whether the object was created despite a write error, possibly by an earlier attempt. If not, it
// returns the original error.
func (c *client) confirm(ctx context.Context, w write, failure error) (backend.Info, error) {
	switch storage.KindOf(failure) {
	case storage.ErrExists, storage.ErrUnknown, backend.ErrNoUpload, backend.ErrPartLost:
	case storage.ErrMismatch:
		if w.crc == "" { // the token is not enough: a sync reuses it for every source version
			return backend.Info{}, failure
		}
	default:
		return backend.Info{}, failure
	}
	o, err := c.stat(ctx, w.name)
	switch {
	case errors.Is(err, storage.ErrUnavailable):
		return backend.Info{}, withKind(err, storage.ErrUnknown)
	case err == nil && w.hasToken(o) && w.hasContent(o):
		return w.result(o), nil
	}
	return backend.Info{}, failure
}
