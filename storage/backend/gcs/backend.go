package gcs

import (
	"context"
	"errors"
	"net/http"
	"time"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/account"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// urlPrefix is prepended to an object name to form its URL.
const urlPrefix = "gs://"

// The query parameter for a generation precondition, and the value that requires the object not to exist.
const (
	ifGeneration = "ifGenerationMatch"
	noGeneration = "0"
)

// Backend reads, writes and removes the objects of one account.
type Backend struct {
	account account.Binding[*client]
	pool    *backend.BufferPool
	uploads *uploads
}

var (
	_ backend.PartWriter      = (*Backend)(nil)
	_ backend.Copier          = (*Backend)(nil)
	_ backend.Lister          = (*Backend)(nil)
	_ backend.BucketLister    = (*Backend)(nil)
	_ backend.VersionRemover  = (*Backend)(nil)
	_ backend.FolderRemover   = (*Backend)(nil)
	_ backend.TimeSetter      = (*Backend)(nil)
	_ backend.ObjectDescriber = (*Backend)(nil)
	_ backend.FolderMarker    = (*Backend)(nil)
	_ backend.Guarded         = (*Backend)(nil)
)

// permit checks access to the object at url with the guard and returns the client to use.
func (b *Backend) permit(ctx context.Context, use backend.Access, url string) (context.Context, *client, error) {
	ctx, c, err := b.account.Permit(ctx, use, url)
	if err == nil {
		err = checkName(place.NameInStore(url))
		backend.Convert(&err)
	}
	return ctx, c, err
}

// Permits implements [backend.Guarded].
func (b *Backend) Permits(ctx context.Context, use backend.Access, at backend.Location) error {
	_, _, err := b.account.Permit(ctx, use, at.URL())
	return err
}

// Limits implements [backend.PartWriter].
func (b *Backend) Limits() backend.Limits {
	// Prefer large parts, because the connection sits idle while the server stores each one. The size is limited by the
	// memory budget, since each upload buffers two parts.
	preferred := min(32<<20, b.pool.Budget()/8)
	return backend.Limits{
		MinPart:    chunkUnit,
		MaxPart:    5 << 30,
		Preferred:  max(preferred-preferred%chunkUnit, chunkUnit),
		MaxParts:   10000, // not a server limit, but a transfer's record lists every part
		MaxPut:     5 << 20,
		Buffered:   true,
		Fenced:     true,
		InOrder:    true,
		Checkpoint: 10 * time.Second,
	}
}

// Site implements [backend.PartWriter]. It returns "", because package account tracks which server a transfer uses.
func (*Backend) Site() string { return "" }

// Remove implements [backend.Remover].
func (b *Backend) Remove(ctx context.Context, at backend.Location) error {
	return b.RemoveVersion(ctx, at, "")
}

// RemoveVersion implements [backend.VersionRemover].
func (b *Backend) RemoveVersion(ctx context.Context, at backend.Location, etag string) (err error) {
	defer backend.Convert(&err)
	ctx, c, err := b.permit(ctx, backend.Change, at.URL())
	if err != nil {
		return err
	}
	return c.remove(ctx, at.Name(), etag)
}

// remove deletes an object if its generation matches, or unconditionally if generation is empty. A versioned bucket
// keeps the old content.
func (c *client) remove(ctx context.Context, name, generation string) error {
	r := objectRequest("delete", http.MethodDelete, name)
	if generation != "" {
		r.query.Set(ifGeneration, generation)
	}
	_, err := c.call(ctx, r, requestTimeout, nil)
	if errors.Is(err, storage.ErrNotFound) && !errors.Is(err, backend.ErrNoBucket) {
		return nil
	}
	return err
}

// SetModTime implements [backend.TimeSetter]. The object keeps its generation.
func (b *Backend) SetModTime(ctx context.Context, at backend.Location, change backend.TimeChange) (etag string, err error) {
	defer backend.Convert(&err)
	ctx, c, err := b.permit(ctx, backend.Change, at.URL())
	if err != nil {
		return "", err
	}
	o, err := c.stat(ctx, at.Name())
	if err != nil {
		return "", err
	}
	if o.Generation == change.ETag && !o.info().Metadata.ModTime.Equal(change.ModTime) {
		r := objectRequest("set time", http.MethodPatch, at.Name())
		r.query.Set(ifGeneration, change.ETag)
		r.setJSON(object{Metadata: timeMetadata(change.ModTime)})
		_, err = c.call(ctx, r, requestTimeout, nil)
	}
	if o.Generation != change.ETag || errors.Is(err, storage.ErrMismatch) {
		return "", errcode.Errorf(errcode.DestExists, "object was replaced by another writer")
	}
	return o.Generation, err
}
