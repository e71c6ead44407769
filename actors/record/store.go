package record

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"godwit/internal/retry"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

// ErrFenced indicates that another process owns the record. The caller must stop immediately and delete nothing.
var ErrFenced = errors.New("record is owned by another node")

// Meter records metrics for record writes.
type Meter interface {
	// Fenced counts a write that was rejected because another process owns the record.
	Fenced()
	// StateWrite counts a record write and measures its duration. op is "create", "update" and so on, and result is
	// "ok", "lost", "unknown" or "error".
	StateWrite(op, result string, took time.Duration)
}

// Sealer encrypts secrets in records. The name binds the ciphertext to its record.
type Sealer interface {
	Seal(name string, plain []byte) ([]byte, error)
	Open(name string, sealed []byte) ([]byte, error)
}

// Store reads and writes records for one node incarnation. It is stateless and shared by all actors.
type Store struct {
	Records storage.RecordStore
	Sealer  Sealer
	Meter   Meter
	Random  func() float64
	Logger  *slog.Logger
	// Rollbacks may be nil.
	Rollbacks *Rollbacks
	// Role is this node's role; see [Store.Writer].
	Role recordpb.Owner_Role
	// Written is called after each attempt to write a record. It may be nil.
	Written func(key string)
}

// Write writes a record and returns its new version. It returns ErrFenced if another owner wrote the record, or ctx's
// error if ctx is done. After any other error it retries until the outcome is known, so that a transfer never continues
// with unsaved state.
func (w *Store) Write(ctx context.Context, key string, old storage.Version, body []byte) (storage.Version, error) {
	var version storage.Version
	first := true
	err := w.retryWrite(ctx, func() (err error) {
		body = w.resealed(key, body)
		version, err = w.WriteOnce(ctx, key, old, body)
		if first && storage.KindOf(err) == storage.ErrFull {
			w.Logger.ErrorContext(ctx, "no space left for records: free up space in the state store to resume transfers", slog.Any("error", err))
		}
		first = false
		if storage.IsLost(err) {
			old, err = w.afterRefusal(ctx, key, old, err)
		}
		return err
	})
	if err != nil {
		return "", err
	}
	return version, nil
}

// Delete deletes a record, retrying as Write does. The record must already be marked for deletion, which means that
// only its owner writes it.
func (w *Store) Delete(ctx context.Context, key string, version storage.Version) error {
	return w.retryWrite(ctx, func() error {
		began := time.Now()
		err := w.Records.Delete(ctx, key, version)
		w.Meter.StateWrite("delete", writeResult(err), time.Since(began))
		if storage.KindOf(err) == storage.ErrMismatch {
			version, err = w.afterRefusal(ctx, key, version, err)
		}
		return err
	})
}

// retryWrite retries a write until it succeeds or returns ErrFenced. If ctx is done, it returns the cause.
func (w *Store) retryWrite(ctx context.Context, write func() error) error {
	retryable := func(err error) bool { return !errors.Is(err, ErrFenced) }
	err := retry.Do(ctx, retry.Soon(retry.Forever, retryable, w.Random), write)
	if err != nil && retryable(err) {
		return context.Cause(ctx)
	}
	return err
}

// afterRefusal handles a write that was rejected because the record's version has changed. Normally another node has
// taken over, and it returns ErrFenced. If the record may only have been re-encrypted with a new key, it returns the
// version to retry with, along with the original error.
func (w *Store) afterRefusal(ctx context.Context, key string, old storage.Version, refusal error) (storage.Version, error) {
	next, err := w.successor(ctx, key, old)
	switch {
	case err != nil:
		return old, refusal // the retry is rejected too, and reads again
	case next == "":
		w.Meter.Fenced()
		return "", ErrFenced
	}
	return next, refusal
}

// maxConflicts is the maximum number of attempts to change a shared record when writes keep conflicting.
const maxConflicts = 20

// ListPage is the number of keys per list page.
const ListPage = 1000

// List returns a page of keys. It fails only when ctx is done.
func (w *Store) List(ctx context.Context, prefix, after string) ([]string, error) {
	keys, err := retry.Get(ctx, retry.Soon(retry.Forever, nil, w.Random), func() ([]string, error) {
		return w.Records.List(ctx, prefix, after, ListPage)
	})
	if err != nil {
		return nil, context.Cause(ctx)
	}
	return keys, ctx.Err()
}

// WriteOnce is like Write, but does not retry.
func (w *Store) WriteOnce(ctx context.Context, key string, old storage.Version, body []byte) (storage.Version, error) {
	op := "update"
	began := time.Now()
	var version storage.Version
	var err error
	if old == "" {
		op = "create"
		version, err = w.Records.Create(ctx, key, body)
	} else {
		version, err = w.Records.CompareAndSwap(ctx, key, body, old)
	}
	if err != nil {
		version, err = storage.Settle(ctx, w.Records, key, body, old, err)
	}
	w.Meter.StateWrite(op, writeResult(err), time.Since(began))
	if w.Written != nil {
		w.Written(key)
	}
	return version, err
}

// isWriteConflict reports whether a write failed because of another writer: either the record has
// changed, or the store rejected the write because of a concurrent one. The change can then be
// retried after reading the record again.
func isWriteConflict(err error) bool {
	return storage.IsLost(err) || storage.KindOf(err) == storage.ErrConflict
}

func writeResult(err error) string {
	switch {
	case err == nil:
		return "ok"
	case storage.IsLost(err):
		return "lost"
	case storage.KindOf(err) == storage.ErrUnknown:
		return "unknown"
	}
	return "error"
}

// Read loads a record. It fails with transfer.not_found or, for an invalid record,
// internal.quarantined.
func (w *Store) Read(ctx context.Context, id string) (*Transfer, *errcode.Error) {
	rec, err := w.Records.Get(ctx, TransferKey(id))
	switch {
	case storage.KindOf(err) == storage.ErrNotFound:
		return nil, NotFound(id)
	case LacksBody(err):
		return nil, Unreadable(TransferAt(id), err)
	case err != nil:
		return nil, readError(TransferKey(id), err)
	}
	r, err := parseTransfer(rec, w.Sealer)
	if err != nil {
		return nil, Unreadable(TransferAt(id), err)
	}
	return r, nil
}

// readError converts a state store error that is unrelated to the record itself. The result is a temporary error even
// if the store denied access or rejected the request, because an operator can repair the store and the transfer itself
// has not failed.
func readError(key string, err error) *errcode.Error {
	e := backend.StoreError(err)
	if storage.KindOf(err) != "" && storage.ValidKey(key) {
		e.Code = errcode.StoreUnavailable
	}
	return e
}

// ReadWithRetry is like Read, but retries while the store is unavailable.
func (w *Store) ReadWithRetry(ctx context.Context, id string) (*Transfer, *errcode.Error) {
	return retryTransient(ctx, w.Random, func() (*Transfer, *errcode.Error) { return w.Read(ctx, id) })
}

// retryTransient retries temporary errors until ctx is done.
func retryTransient[R any](ctx context.Context, random func() float64, read func() (R, *errcode.Error)) (R, *errcode.Error) {
	var result R
	var failure *errcode.Error
	_ = retry.Do(ctx, retry.Soon(retry.Forever, backend.IsTransient, random), func() error { // the error is in failure
		if result, failure = read(); failure != nil {
			return failure
		}
		return nil
	})
	return result, failure
}
