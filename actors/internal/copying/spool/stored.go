package spool

import (
	"context"
	"errors"
	"time"

	"godwit/storage/backend"
	"godwit/transfer/request"
)

// CheckStored refuses a new transfer whose source does not exist. It accepts an existing transfer,
// which might no longer need its source.
func (s *Spool) CheckStored(ctx context.Context, spec *request.Spec) error {
	if !spec.Source.Scheme().IsStore() || spec.Stream {
		return nil
	}
	err := s.checkSpooled(spec)
	if err == nil {
		_, err = s.pinSource(ctx, spec)
	}
	if err != nil && (errors.Is(err, backend.ErrBusy) || spec.RetryPolicy().Accepts(err)) {
		err = nil // the transfer retries
	}
	if err == nil {
		err = checkAge(spec, time.Now())
	}
	if err == nil {
		return nil
	}
	if _, missing := s.Find(ctx, spec.ID); missing == nil {
		return nil
	}
	return err
}
