package azure

import (
	"fmt"
	"net/http"

	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blob"

	"godwit/storage"
	"godwit/storage/backend"
)

// The target of another program's Copy Blob exists from the start, and stays if the copy fails or is aborted. It
// has no bytes, or zeros if it is a page blob. Such a blob has an unknown size and cannot be read, so that it
// equals no other file. It can be replaced and removed.

// copyState is what a blob says about the Copy Blob that has created it.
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

// unfinished reports whether the blob lacks the content of the copy's source. An append blob keeps the status of a
// failed copy when a program appends to it.
func (s copyState) unfinished() bool {
	switch s.status {
	case blob.CopyStatusTypePending:
		return true
	case blob.CopyStatusTypeFailed, blob.CopyStatusTypeAborted:
		return s.size == 0 || s.kind == blob.BlobTypePageBlob
	}
	return false
}

// checkReadable returns an error if the response to a HEAD or GET is about the target of an unfinished copy.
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
