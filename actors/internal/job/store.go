package job

import (
	"godwit/actors/record"
	"godwit/storage"
	"godwit/transfer"
)

// storeFailed returns the event for an error of the store.
func storeFailed(err error) transfer.StoreFailed {
	kind := storage.KindOf(err)
	return transfer.StoreFailed{
		UploadLost: kind == storage.ErrNoUpload,
		PartLost:   kind == storage.ErrPartLost,
		Exists:     kind == storage.ErrExists,
		Err:        record.StoreError(err),
	}
}
