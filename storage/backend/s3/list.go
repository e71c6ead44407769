package s3

import (
	"context"
	"errors"
	"iter"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/objstore"
	"godwit/transfer/errcode"
)

// List implements [backend.Lister].
func (s *Backend) List(ctx context.Context, at backend.Location, opts backend.ListOptions) iter.Seq2[backend.Info, error] {
	return objstore.Keys(func(ctx context.Context, q objstore.KeyQuery) iter.Seq2[objstore.Key, error] {
		return func(yield func(objstore.Key, error) bool) {
			ctx, s, err := s.permit(ctx, backend.Read, at.URL())
			if err == nil {
				err = listError(s.pageThrough(ctx, keyQuery(q), yield))
			}
			if err != nil {
				yield(objstore.Key{}, err)
			}
		}
	}).List(ctx, at, opts)
}

func listError(err error) error {
	switch e, ok := errors.AsType[*storage.Error](err); {
	case err == nil:
		return nil
	case ok && errors.Is(e.Err, errBadListing):
		return errcode.Errorf(errcode.ListFailed, "%v", e.Err)
	case storage.KindOf(err) == storage.ErrNotFound:
		return errcode.Errorf(errcode.SourceMissing, "bucket does not exist")
	}
	return backend.StoreError(err)
}
