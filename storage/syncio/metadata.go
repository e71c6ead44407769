package syncio

import (
	"context"
	"maps"
	"net/http"
	"strings"

	"godwit/storage/backend"
	"godwit/transfer/content"
)

// copyObject has an S3 server copy one version of the entry's object, with its metadata. The
// backend of to must be a [backend.Copier]. Of opts, the caller sets what concerns the destination.
func (t *task) copyObject(ctx context.Context, from *end, etag string, to *end, opts backend.CompleteOptions) (backend.Info, error) {
	source, err := from.store.Stat(ctx, from.at(t.Path))
	if err != nil {
		return backend.Info{}, err
	}
	if from.version(source).ETag != etag {
		return backend.Info{}, errChanged()
	}
	opts.Token = t.token(t.Path)
	opts.Size = source.Size
	opts.Metadata = source.Metadata
	opts.NoCRC64 = true
	opts.TrustServer = true
	version := backend.CopySource{URL: from.at(t.Path).URL(), ETag: etag}
	copied, err := to.Backend.(backend.Copier).CopyFile(ctx, version, to.at(t.Path), opts)
	if err == nil && source.HasCRC64 {
		copied.CRC64, copied.HasCRC64 = source.CRC64, true
	}
	return copied, err
}

// placement returns those of the user's headers that say how an object is stored, such as its
// storage class and its encryption. The others describe new content, and would falsify a backup.
func placement(header http.Header) http.Header {
	kept := header.Clone()
	maps.DeleteFunc(kept, func(name string, _ []string) bool {
		return !strings.HasPrefix(name, "X-Amz-") || strings.HasPrefix(name, "X-Amz-Meta-")
	})
	return kept
}

// metadata returns the metadata of a file on a file server, whose version is v.
func (x *end) metadata(ctx context.Context, path string, v *content.Version) (content.Metadata, error) {
	if !x.scheme.SSH { // the other servers report no permissions
		return content.Metadata{ModTime: v.ModTime}, nil
	}
	req := x.at(path).Request()
	req.Method = http.MethodHead
	resp, err := x.Open(ctx, req)
	if err != nil {
		return content.Metadata{}, err
	}
	_ = resp.Body.Close() // the body is empty
	return resp.Metadata(), nil
}
