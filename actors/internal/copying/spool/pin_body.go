package spool

import (
	"context"

	"godwit/actors/internal/copying/send"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// PinBody records the version of a new transfer's request body, so that every attempt sends the same body. If the
// transfer already exists, its recorded version is used and the body does not have to exist.
func (s *Spool) PinBody(ctx context.Context, spec *request.Spec) error {
	if spec.BodySource.IsZero() {
		return nil
	}
	store := s.Stores.For(ctx).Of(spec, spec.BodySource.URL())
	if store == nil {
		return &errcode.Error{
			Code:    errcode.URLScheme,
			Op:      "create transfer",
			Field:   "bodySource",
			Message: "this node has no storage backend for " + spec.BodySource.Scheme().Name + ":// bodies",
		}
	}
	info, err := store.Stat(ctx, backend.At(spec.BodySource.URL()))
	if err == nil {
		spec.BodyPin = send.PinOf(info)
		return nil
	}
	if view, missing := s.Find(ctx, spec.ID); missing == nil && view.State.Spec.BodySource == spec.BodySource {
		spec.BodyPin = view.State.Spec.BodyPin
		return nil
	}
	e := backend.AsError(err)
	e.Op = "create transfer"
	e.Field = "bodySource"
	if storage.KindOf(err) == storage.ErrNotFound {
		e.Code = errcode.Body
		e.Message = "request body file does not exist"
	}
	return e
}
