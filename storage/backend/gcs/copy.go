package gcs

import (
	"context"
	"errors"
	"net/http"
	"time"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/place"
)

// rewriteTimeout is the timeout for a single rewrite request in a server-side copy. The server normally responds after
// at most about 30 seconds.
const rewriteTimeout = 5 * time.Minute

// rewriteStep is the response to one rewrite request. Copying to another location or storage class takes multiple
// requests.
type rewriteStep struct {
	Done         bool
	RewriteToken string
	Resource     object
}

func (s *rewriteStep) valid() bool {
	if s.Done {
		return s.Resource.valid()
	}
	return s.RewriteToken != ""
}

// CopyFile implements [backend.Copier] for objects of any size.
func (b *Backend) CopyFile(ctx context.Context, from backend.CopySource, to backend.Location, opts backend.CompleteOptions) (_ backend.Info, err error) {
	defer backend.Convert(&err)
	ctx, c, err := b.permitCopy(ctx, from, to.URL())
	if err != nil {
		return backend.Info{}, err
	}
	return c.rewrite(ctx, from, write{name: to.Name(), opts: opts})
}

// CopyPart implements [backend.Copier]. It is unsupported, because the server copies only whole objects.
func (b *Backend) CopyPart(ctx context.Context, _ backend.CopySource, up backend.Upload, _ backend.Part) (string, error) {
	return "", b.unsupported(ctx, backend.Change, "copy part", up)
}

// Duplicate implements [backend.Copier]. A server-side copy needs only read and write permissions.
func (b *Backend) Duplicate(ctx context.Context, from backend.CopySource, to backend.Location, opts backend.CompleteOptions) (err error) {
	defer backend.Convert(&err)
	ctx, c, err := b.permitCopy(ctx, from, to.URL())
	if err != nil {
		return err
	}
	o, err := c.stat(ctx, place.NameInStore(from.URL))
	if err != nil {
		return backend.ReadError(err)
	}
	if from.ETag != "" && from.ETag != o.Generation {
		return backend.Changed("generation differs")
	}
	from.ETag = o.Generation
	opts.Size = o.Size
	opts.Metadata = opts.Metadata.Or(o.info().Metadata)
	_, err = c.rewrite(ctx, from, write{name: to.Name(), opts: opts, crc: o.CRC32C})
	return err
}

// permitCopy is like permit, but checks both the source and the destination of a copy.
func (b *Backend) permitCopy(ctx context.Context, from backend.CopySource, to string) (context.Context, *client, error) {
	if _, _, err := b.permit(ctx, backend.Read, from.URL); err != nil {
		return ctx, nil, err
	}
	return b.permit(ctx, backend.Change, to)
}

func (c *client) rewrite(ctx context.Context, from backend.CopySource, w write) (backend.Info, error) {
	r := &request{op: "copy", name: w.name, method: http.MethodPost, query: conditionOf(w.opts)}
	r.path = apiPath + objectPath(place.NameInStore(from.URL)) + "/rewriteTo" + objectPath(w.name)
	r.query.Set("sourceGeneration", from.ETag)
	if key := w.opts.Inherited.Key; key != "" {
		r.query.Set("destinationKmsKeyName", key)
	}
	r.setJSON(newObject(w.name, w.opts))
	if !w.opts.Replace { // emulators ignore the precondition
		if _, err := c.stat(ctx, w.name); err == nil {
			return c.confirm(ctx, w, r.fail(storage.ErrExists, nil))
		}
	}
	for {
		var step rewriteStep
		_, err := c.call(ctx, r, rewriteTimeout, &step)
		switch {
		case errors.Is(err, storage.ErrNotFound) && !errors.Is(err, backend.ErrNoBucket):
			return backend.Info{}, withKind(err, storage.ErrMismatch) // the source generation is gone
		case err != nil:
			return c.confirm(ctx, w, err)
		case step.Done:
			return c.verify(ctx, w, &step.Resource)
		}
		r.query.Set("rewriteToken", step.RewriteToken)
	}
}
