package gcs

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"

	"github.com/minio/crc64nvme"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/objstore"
)

// maxJoined is the maximum content size in bytes for which the content and its multipart framing are copied into a
// single buffer. Up to this size, copying is cheaper than separate writes.
const maxJoined = 64 << 10

// Put implements [backend.PartWriter] using a single request.
func (b *Backend) Put(ctx context.Context, at backend.Location, data []byte, opts backend.CompleteOptions) (_ backend.Info, err error) {
	defer backend.Convert(&err)
	ctx, c, err := b.permit(ctx, backend.Change, at.URL())
	if err != nil {
		return backend.Info{}, err
	}
	w := write{name: at.Name(), opts: opts}
	r := insertRequest("put", w.name, "multipart", opts)
	switch {
	case data == nil:
		return c.confirm(ctx, w, r.fail(backend.ErrNoUpload, nil))
	case int64(len(data)) != opts.Size || crc64nvme.Checksum(data) != opts.CRC64:
		return backend.Info{}, r.fail(storage.ErrCorrupt, nil)
	}
	w.crc = encodeCRC(crc32c(data))
	resource := newObject(w.name, opts)
	resource.CRC32C = w.crc
	metadata, _ := json.Marshal(resource) // cannot fail
	boundary := rand.Text()
	head := fmt.Appendf(nil, "--%s\r\nContent-Type: application/json\r\n\r\n%s\r\n--%[1]s\r\nContent-Type: %[3]s\r\n\r\n",
		boundary, metadata, resource.ContentType)
	foot := []byte("\r\n--" + boundary + "--\r\n")
	r.header = http.Header{"Content-Type": {"multipart/related; boundary=" + boundary}}
	r.size = len(head) + len(data) + len(foot)
	joined := len(data) <= maxJoined
	if joined {
		data = slices.Concat(head, data, foot)
	}
	var stored object
	err = retry(ctx, func() error {
		ctx, payload, end := objstore.NewUpload(ctx, data, opts.BeforeEnd)
		defer end()
		r.body = payload.Reader
		if !joined {
			r.body = func() io.ReadCloser { return enclose(head, payload.Reader(), foot) }
		}
		_, err := c.exchange(ctx, r, &stored)
		return err
	})
	if err != nil {
		return c.confirm(ctx, w, insertError(r, err))
	}
	return c.verify(ctx, w, &stored)
}

func enclose(head []byte, body io.ReadCloser, foot []byte) io.ReadCloser {
	return backend.ReadCloser{Reader: io.MultiReader(bytes.NewReader(head), body, bytes.NewReader(foot)), Closer: body}
}

func uploadPath(name string) string { return "/upload" + apiPath + objectsPath(name) }

// insertRequest returns a request that creates an object or starts a resumable upload.
func insertRequest(op, name, uploadType string, opts backend.CompleteOptions) *request {
	r := &request{op: op, name: name, method: http.MethodPost, path: uploadPath(name), query: conditionOf(opts)}
	r.query.Set("uploadType", uploadType)
	if key := opts.Inherited.Key; key != "" {
		r.query.Set("kmsKeyName", key)
	}
	return r
}

// insertError maps a not-found error to ErrNoBucket, since the bucket is the only thing that an insertRequest requires
// to exist.
func insertError(r *request, err error) error {
	if errors.Is(err, storage.ErrNotFound) {
		return r.fail(storage.ErrNotFound, backend.ErrNoBucket)
	}
	return err
}

// conditionOf returns the query parameters that restrict what a write may overwrite.
func conditionOf(opts backend.CompleteOptions) url.Values {
	switch {
	case !opts.Replace:
		return url.Values{ifGeneration: {noGeneration}}
	case opts.ReplaceETag != "":
		return url.Values{ifGeneration: {opts.ReplaceETag}}
	}
	return url.Values{}
}
