package filemove

import (
	"context"
	"crypto/rand"

	"godwit/storage/backend"
)

// SameName reports whether a folder treats two names as one, as it does if it ignores case. The folder may
// have no file on which to try that, so SameName writes and removes a marker.
func SameName(ctx context.Context, folder File, name, other string) (bool, error) {
	token := rand.Text()
	marker := folder.below(markerName(token, name))
	if err := writeMarker(ctx, marker, backend.CompleteOptions{Token: token, Replace: true}); err != nil {
		return false, err
	}
	// The error is ignored, because a marker that stays loses no data.
	defer func() { _ = removeMarker(ctx, marker) }()

	found, err := isMarker(ctx, folder.below(markerName(token, other)))
	if backend.IsMissing(err) {
		return false, nil
	}
	return found, err
}
