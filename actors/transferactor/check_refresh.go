package transferactor

import (
	"context"

	"godwit/actors/internal/copying/ends"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/errcode"
)

// This file has the checks of a download that brings an existing file up to date. Each returns a nil event if the
// download may proceed.

func proceed(context.Context) transfer.Event { return nil }

// recheck returns a check that completes the download if the source confirms the existing file. It is part of an
// attempt, so an unavailable source is retried as usual.
func (t *transferActor) recheck() func(context.Context) transfer.Event {
	if !t.state.Spec.Recheck || !t.state.Gen.Validator.Empty() || t.state.Done() > 0 {
		return proceed
	}
	spec := t.state.Spec
	return func(ctx context.Context) transfer.Event {
		there, err := t.cfg.FindCurrent(ends.OnBehalfOf(ctx, &spec), &spec)
		switch {
		case err != nil:
			return transfer.OpenFailed{Err: backend.AsError(err)}
		case there == nil:
			return nil
		}
		verified := transfer.Digested{Sums: spec.Checksums()}
		return transfer.KeptExamined{Size: there.Size, ETag: there.ETag, Digests: verified}
	}
}

// replacedCheck returns a check that the local file which the download is about to replace was not edited in the
// meantime. An object store makes that check itself.
func (t *transferActor) replacedCheck() func(context.Context) transfer.Event {
	spec := &t.state.Spec
	if !spec.Refreshes() || !spec.Destination.Scheme().IsLocal() {
		return proceed
	}
	store := t.store()
	at := backend.At(spec.Destination.URL())
	replaceable := spec.ReplaceETag
	tokens := t.state.ResultTokens()
	return func(ctx context.Context) transfer.Event {
		switch there, err := store.Stat(ctx, at); {
		case ends.IsFree(err):
			return nil
		case err != nil:
			return storeFailed(err)
		case tokens.Contain(there.Token), backend.WithoutChangeTime(there.ETag) == replaceable:
			return nil
		}
		return transfer.StoreFailed{Exists: true, Err: errcode.Errorf(errcode.DestExists, "file was modified during the download")}
	}
}
