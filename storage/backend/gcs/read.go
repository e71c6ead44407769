package gcs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/textproto"
	"net/url"
	"strings"

	"godwit/internal/hostgate"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/objstore"
	"godwit/transfer/content"
	"godwit/transfer/place"
)

// Stat implements [backend.Backend].
func (b *Backend) Stat(ctx context.Context, at backend.Location) (backend.Info, error) {
	ctx, c, err := b.permit(ctx, backend.Read, at.URL())
	if err != nil {
		return backend.Info{}, err
	}
	o, err := c.stat(ctx, at.Name())
	if err != nil {
		return backend.Info{}, backend.ReadError(c.explainMissing(ctx, at.Name(), err))
	}
	info := o.info()
	info.Validator = backend.ValidatorOf(info)
	return info, nil
}

// explainMissing checks whether the bucket exists when a 404 does not say whether the object or the bucket is missing,
// as happens with emulators.
func (c *client) explainMissing(ctx context.Context, name string, err error) error {
	if e, ok := errors.AsType[*responseError](err); !ok || e.status != http.StatusNotFound || e.mentions("no such object") {
		return err
	}
	r := &request{op: "stat", name: name, method: http.MethodGet, path: apiPath + objectsPath(name)}
	r.query = url.Values{"prefix": {keyOf(name)}, "maxResults": {"1"}}
	if _, listErr := c.call(ctx, r, requestTimeout, nil); errors.Is(listErr, storage.ErrNotFound) {
		return r.fail(storage.ErrNotFound, backend.ErrNoBucket)
	}
	return err
}

func (c *client) stat(ctx context.Context, name string) (*object, error) {
	var o object
	resp, err := c.call(ctx, objectRequest("stat", http.MethodGet, name), requestTimeout, &o)
	if err == nil {
		o.serverTime = objstore.ServerTime(resp.Header)
	}
	return &o, err
}

// Open implements [backend.Backend]. It returns the bytes as stored, without decompressing them.
func (b *Backend) Open(ctx context.Context, req backend.Request) (*backend.Response, error) {
	ctx, c, err := b.permit(ctx, backend.Read, req.URL)
	if err != nil {
		return nil, err
	}
	name := place.NameInStore(req.URL)
	body, o, err := c.open(ctx, name, req.Offset, req.Length)
	if err != nil {
		return nil, backend.ReadError(c.explainMissing(ctx, name, err))
	}
	return objstore.Response(ctx, req, o.info(), body)
}

// open reads a byte range with a single XML API request. If that is rejected, it falls back to the JSON API, which
// takes two requests but is supported by every emulator and returns errors that this package can classify.
func (c *client) open(ctx context.Context, name string, offset, length int64) (io.ReadCloser, *object, error) {
	if length == 0 || c.noXML.Load() {
		return c.openJSON(ctx, name, offset, length)
	}
	bucket, key, _ := strings.Cut(name, "/")
	r := &request{op: "open", name: name, method: http.MethodGet, path: "/" + escape(bucket) + "/" + escape(key)}
	body, o, xmlErr := c.get(ctx, r, nil, offset, length)
	switch {
	case xmlErr == nil && (mayBeCached(o.CacheControl) || mayBeMisread(o.Metadata)):
		// Fetch the current metadata, because Cache-Control may be a server default and the response may be stale.
		now, err := c.stat(hostgate.Nested(ctx), name)
		if err == nil && now.Generation == o.Generation {
			return body, now, nil
		}
		_ = body.Close() // discard the response
	case hasMalformedHeader(xmlErr):
	case xmlErr == nil, errors.Is(xmlErr, storage.ErrUnavailable):
		return body, o, xmlErr
	}
	body, o, err := c.openJSON(ctx, name, offset, length)
	if err == nil && c.Endpoint != defaultEndpoint && errors.Is(xmlErr, storage.ErrNotFound) {
		c.noXML.Store(true)
	}
	return body, o, err
}

// hasMalformedHeader reports whether net/http rejected a response because of a malformed header line. The XML API sends
// custom metadata as headers even if the name or value is not valid in a header.
func hasMalformedHeader(err error) bool { return errors.As(err, new(textproto.ProtocolError)) }

// mayBeMisread reports whether metadata that was read from response headers may have been parsed incorrectly. If a key
// contains a colon, its header is split at that colon, and the rest of the key ends up in the value.
func mayBeMisread(metadata map[string]string) bool {
	for _, value := range metadata {
		if strings.Contains(value+" ", ": ") {
			return true
		}
	}
	return false
}

// mayBeCached reports whether cacheControl allows Google to serve a cached copy of an object after it is replaced or
// removed.
func mayBeCached(cacheControl string) bool {
	for directive := range strings.SplitSeq(cacheControl, ",") {
		switch strings.TrimSpace(directive) {
		case "private", "no-cache", "no-store":
			return false
		}
	}
	return cacheControl != ""
}

func (c *client) openJSON(ctx context.Context, name string, offset, length int64) (io.ReadCloser, *object, error) {
	o, err := c.stat(ctx, name)
	switch {
	case err != nil:
		return nil, nil, err
	case offset > o.Size:
		return nil, nil, backend.BeyondEnd(name)
	case offset == o.Size, length == 0:
		return http.NoBody, o, nil
	}
	r := objectRequest("open", http.MethodGet, name)
	r.query.Set("alt", "media")
	r.query.Set("generation", o.Generation)
	body, _, err := c.get(ctx, r, o, offset, length)
	if hasMalformedHeader(err) { // some servers send the metadata with this API too
		r.transport = withoutMetadata(c.Transport)
		body, _, err = c.get(ctx, r, o, offset, length)
	}
	if errors.Is(err, storage.ErrNotFound) {
		err = r.fail(storage.ErrUnavailable, errors.New("object was replaced or removed while being opened"))
	}
	return body, o, err
}

// get requests a byte range and returns the body and the object's metadata. If the known argument is nil, the metadata
// is taken from the response headers.
func (c *client) get(ctx context.Context, r *request, known *object, offset, length int64) (_ io.ReadCloser, o *object, err error) {
	// Without this header the server decompresses the object, which invalidates sizes, ranges and checksums.
	r.header = http.Header{"Accept-Encoding": {"gzip"}}
	if length > 0 {
		r.header.Set("Range", fmt.Sprintf("bytes=%d-%d", offset, offset+length-1))
	} else if offset > 0 {
		r.header.Set("Range", fmt.Sprintf("bytes=%d-", offset))
	}
	var header http.Header
	send := func(ctx context.Context) (io.ReadCloser, error) {
		resp, err := c.send(ctx, r)
		if err != nil {
			return nil, err
		}
		header = resp.Header
		return resp.Body, nil
	}
	var stream *objstore.Stream
	repeatable := func(err error) bool { return objstore.Repeatable(err) && !hasMalformedHeader(err) }
	err = objstore.RetryIf(ctx, repeatable, func() error {
		stream, err = objstore.Get(ctx, r.name, send)
		return err
	})
	if err != nil {
		return nil, nil, err
	}
	if o = known; o == nil {
		o = objectOf(header)
	}
	switch {
	case !o.valid():
		err = r.fail(storage.ErrUnsupported, errNotAPI)
	case (o.ContentEncoding == "gzip") != (header.Get("Content-Encoding") == "gzip"):
		err = r.fail(storage.ErrUnsupported, errors.New("content encoding was changed by the server or a proxy"))
	default:
		_, err = stream.Position(backend.Info{Size: o.Size}, header.Get("Content-Range"), offset, length, nil)
	}
	if err != nil {
		_ = stream.Close() // discard the response
		return nil, nil, err
	}
	return stream, o, nil
}

// Describe implements [backend.ObjectDescriber].
func (b *Backend) Describe(ctx context.Context, at backend.Location) (content.Object, error) {
	ctx, c, err := b.permit(ctx, backend.Read, at.URL())
	if err != nil {
		return content.Object{}, err
	}
	o, err := c.stat(ctx, at.Name())
	if err != nil {
		return content.Object{}, backend.ReadError(err)
	}
	key, _, _ := strings.Cut(o.KMSKeyName, "/cryptoKeyVersions/") // writes take the key name without a version
	return content.Object{
		ETag:       o.Generation,
		Metadata:   objstore.WithStoredNames(o.info().Metadata, o.Metadata, tokenKey),
		Attributes: content.Attributes{CustomTime: o.CustomTime, Class: o.StorageClass, Key: key},
	}, nil
}
