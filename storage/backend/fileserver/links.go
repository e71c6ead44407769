package fileserver

import (
	"context"
	"strings"

	"godwit/storage/backend"
	"godwit/storage/backend/walk"
	"godwit/transfer/place"
)

// Links returns a resolver for the symlinks under folder. The stat function must accept both files and folders.
func Links(
	folder backend.Location,
	stat func(context.Context, backend.Location) (backend.Info, error),
	realPath func(context.Context, backend.Location) (string, error),
) *walk.Links {
	at := func(path string) backend.Location {
		below := folder
		below.Place = place.Of(place.BelowURL(strings.TrimSuffix(folder.URL(), "/")+"/", path))
		return below
	}
	return &walk.Links{
		Stat:     func(ctx context.Context, path string) (backend.Info, error) { return stat(ctx, at(path)) },
		RealPath: func(ctx context.Context, path string) (string, error) { return realPath(ctx, at(path)) },
	}
}
