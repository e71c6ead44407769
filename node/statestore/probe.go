package statestore

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"math/rand/v2"
	"strings"
	"time"

	"godwit/internal/retry"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/s3"
	"godwit/storage/state/probe"
	"godwit/transfer/errcode"
)

// ProbePrefix is the key prefix for the temporary records that probes write.
const ProbePrefix = probe.Prefix

// CheckReadable returns a store.corrupt error if the state store is so damaged that it cannot tell which records it has
// lost.
func CheckReadable(ctx context.Context, records storage.RecordStore) error {
	_, err := records.Get(ctx, ProbePrefix+"/none")
	return lostRecords(err)
}

// lostRecords converts a read error that indicates corruption to store.corrupt. It returns nil for any other error.
func lostRecords(err error) error {
	if lost, ok := errors.AsType[*storage.Error](err); ok && lost.Kind == storage.ErrCorrupt {
		return &errcode.Error{
			Code:    errcode.StoreCorrupt,
			Op:      "read",
			Subject: "state store",
			Message: cmp.Or(lost.Err, err).Error(),
			Err:     err,
		}
	}
	return nil
}

// CheckReliable returns an error if a state store is not readable, lacks the guarantees that ownership depends on
// (store.unsafe), or fails requests (store.unavailable, store.denied).
func CheckReliable(ctx context.Context, records storage.RecordStore) error {
	// Fail fast if the store is corrupt or unavailable. Otherwise every probe would fail in turn, each after its own
	// retries.
	_, err := records.Get(ctx, ProbePrefix+"/none")
	if lost := lostRecords(err); lost != nil {
		return lost
	}
	if storage.KindOf(err) == storage.ErrUnavailable && ctx.Err() == nil {
		return probeFailure(backend.StoreError(err))
	}
	report := probe.RecordsQuick(ctx, records, ProbePrefix)
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if report.Safe {
		return nil
	}
	var broken []string
	var failure *errcode.Error
	for _, check := range report.Checks {
		switch {
		case check.Outcome == probe.Fail:
			broken = append(broken, check.Name+": "+check.Detail)
		case check.Outcome == probe.Unknown && (failure == nil || isTemporary(failure)):
			failure = backend.StoreError(check.Err)
		}
	}
	if len(broken) > 0 {
		return &errcode.Error{
			Code:    errcode.StoreUnsafe,
			Op:      "probe",
			Subject: "state store",
			Message: strings.Join(broken, "; "),
		}
	}
	return probeFailure(failure)
}

func probeFailure(failure *errcode.Error) error {
	failure.Op = "probe"
	failure.Subject = "state store"
	return failure
}

// awaitInterval is the average time between two attempts of Await.
const awaitInterval = 2 * time.Second

// Await retries a node's startup step while the state store is unavailable. Other errors, such as wrong credentials or
// a missing bucket, are returned immediately.
func Await(ctx context.Context, log *slog.Logger, step func() error) error {
	for {
		err := step()
		if !isTemporary(err) {
			return err
		}
		log.WarnContext(ctx, "waiting for the state store", slog.Any("error", err))
		if err := retry.Sleep(ctx, awaitInterval/2+rand.N(awaitInterval)); err != nil {
			return err
		}
	}
}

// isTemporary reports whether a state store error may resolve without a configuration change.
func isTemporary(err error) bool {
	response, ok := errors.AsType[*s3.ResponseError](err)
	noBucket := ok && response.Code == s3.CodeNoBucket
	if noBucket || storage.KindOf(err) == storage.ErrGone {
		return false
	}
	return errcode.Has(err, errcode.StoreUnavailable)
}
