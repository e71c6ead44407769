package filemove

import (
	"context"
	"crypto/rand"

	"godwit/storage/backend"
	"godwit/storage/filetree"
)

// SameName reports whether a folder takes two names for one, as it does if it ignores case. Nothing tells
// that about an empty folder, so SameName writes and removes a marker.
func SameName(ctx context.Context, folder File, name, other string) (bool, error) {
	token := rand.Text()
	marker := folder.below(markerName(token, name))
	if err := writeMarker(ctx, marker, backend.CompleteOptions{Token: token, Replace: true}); err != nil {
		return false, err
	}
	defer func() { _ = removeMarker(ctx, marker) }() // a marker that stays costs no data

	found, err := isMarker(ctx, folder.below(markerName(token, other)))
	if filetree.IsMissing(err) {
		return false, nil
	}
	return found, err
}
