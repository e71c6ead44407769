package storagetest

import (
	"context"
	"io"
	"strings"

	"godwit/storage/backend"
	"godwit/transfer/place"
)

// At returns the location of a local path, or of an object "bucket/key".
func At(name string) backend.Location {
	if strings.HasPrefix(name, "/") {
		return backend.At(place.FileURL(name))
	}
	return backend.At("s3://" + name)
}

// Open reads the file at At(name) from an offset to its end.
func Open(ctx context.Context, store backend.Opener, name string, offset int64) (io.ReadCloser, backend.Info, error) {
	req := At(name).Request()
	req.Offset = offset
	resp, err := store.Open(ctx, req)
	if err != nil {
		return nil, backend.Info{}, err
	}
	return resp.Body, resp.File, nil
}
