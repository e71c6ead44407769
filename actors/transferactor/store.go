package transferactor

import (
	"errors"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer"
)

// storeFailed returns the event for an error of the store.
func storeFailed(err error) transfer.StoreFailed {
	kind := storage.KindOf(err)
	failed := transfer.StoreFailed{
		UploadLost: kind == backend.ErrNoUpload,
		PartLost:   kind == backend.ErrPartLost,
		Exists:     kind == storage.ErrExists,
		Err:        backend.AsError(err),
	}
	if limit, ok := errors.AsType[*backend.PartLimitError](err); ok {
		failed.MaxParts = limit.MaxParts
	}
	return failed
}

// store returns the destination's store, or nil for an upload.
func (t *transferActor) store() backend.PartWriter {
	return t.cfg.Stores.DestinationStore(&t.state.Spec)
}
