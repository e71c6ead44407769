package filemove

import (
	"context"
	"crypto/rand"

	"godwit/storage/backend"
)

// SameName reports whether a folder treats two names as equal, for example because it ignores case. The folder may have
// no file to test with, so SameName writes and removes a marker file.
func SameName(ctx context.Context, folder File, name, other string) (bool, error) {
	token := rand.Text()
	marker := folder.below(markerName(token, name))
	if err := writeMarker(ctx, marker, backend.CompleteOptions{Token: token, Replace: true}); err != nil {
		return false, err
	}
	// Ignore the error, because a leftover marker file cannot cause data loss.
	defer func() { _ = removeMarker(ctx, marker) }()

	found, err := isMarker(ctx, folder.below(markerName(token, other)))
	if backend.IsMissing(err) {
		return false, nil
	}
	return found, err
}
