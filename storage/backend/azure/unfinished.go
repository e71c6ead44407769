package azure

import (
	"fmt"
	"net/http"

	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blob"

	"godwit/storage"
	"godwit/storage/backend"
)

// When another program runs Copy Blob, the destination blob appears immediately and remains if the copy fails or is
// aborted. It is empty, or all zeros if it is a page blob. Such a blob is reported with an unknown size and cannot be
// read, so it never compares equal to another file. It can still be overwritten or removed.

// copyState is the state of the Copy Blob operation that created a blob.
type copyState struct {
	// status is "" for a blob that is not the target of a copy.
	status blob.CopyStatusType
	kind   blob.BlobType
	size   int64
}

func copyStateOf(header http.Header, size int64) copyState {
	return copyState{
		status: blob.CopyStatusType(header.Get("X-Ms-Copy-Status")),
		kind:   blob.BlobType(header.Get("X-Ms-Blob-Type")),
		size:   size,
	}
}

// unfinished reports whether the blob lacks its content because the server-side copy that created it is pending, failed
// or was aborted. A failed status alone does not prove that, because an append blob keeps the status even after a
// program has appended data to it.
func (s copyState) unfinished() bool {
	switch s.status {
	case blob.CopyStatusTypePending:
		return true
	case blob.CopyStatusTypeFailed, blob.CopyStatusTypeAborted:
		return s.size == 0 || s.kind == blob.BlobTypePageBlob
	}
	return false
}

// checkReadable returns an error if a HEAD or GET response describes the target of an unfinished copy.
func checkReadable(name string, header http.Header, size int64) error {
	s := copyStateOf(header, size)
	if !s.unfinished() {
		return nil
	}
	cause := fmt.Errorf("%w (failed or aborted); retry that copy, or remove the blob", backend.ErrUnfinished)
	if s.status == blob.CopyStatusTypePending {
		cause = fmt.Errorf("%w; try again after that copy finishes", backend.ErrUnfinished)
	}
	return &storage.Error{Op: "open", Name: name, Kind: storage.ErrInvalid, Err: cause}
}
