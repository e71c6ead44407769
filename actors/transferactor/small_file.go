package transferactor

import (
	"context"
	"errors"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/scheduling/admission"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/filecopy"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/parts"
	"godwit/transfer/syncid"
)

// buffer holds a small file in memory, so that it can be published in a single request.
type buffer struct {
	file         *heldFile // the content between download and publication, or nil
	preferredPut int64     // the destination's preferred maximum size for one request, in bytes
	flushing     bool      // waiting for the disk after releasing the slot early; counts toward Config.Syncing
}

// maxSyncPut is the largest local file, in bytes, that a sync sends to a bucket in one request.
const maxSyncPut = 32 << 20

// maxPut returns the maximum size for content that is kept in memory and published in one step.
//
// A multipart upload gains little for a sync's local files. Other files keep the network busy, and the parts would all
// be sent at once, so an interruption would lose them all anyway. This does not hold under a rate limit.
func (t *transferActor) maxPut() int64 {
	spec := &t.state.Spec
	_, ofSync := syncid.SyncOf(t.ID)
	if !ofSync || !spec.Source.Scheme().IsLocal() || !spec.Destination.Scheme().HasBuckets() || spec.HasRateLimit() {
		return t.state.Traits.MaxPut
	}
	affordable := int64(t.cfg.Memory.Largest() / 3) // a namespace can then hold four files at a time
	return max(t.state.Traits.MaxPut, min(maxSyncPut, affordable))
}

// isLargePut reports whether the buffered content exceeds the store's preferred size for one request.
func (t *transferActor) isLargePut() bool { return t.state.Gen.Plan.Size > t.buffer.preferredPut }

// withdrawFor makes a pause or cancel command take effect promptly while a large file is being written in a single
// request, which could take minutes on a slow link. It aborts the request and requeues the transfer, if that is still
// possible.
func (t *transferActor) withdrawFor(ctx actor.Context, command transfer.Event) {
	switch command.(type) {
	case transfer.Pause, transfer.Cancel:
		if t.putting() && t.buffer.file.withdraw() {
			_ = t.apply(ctx, transfer.Revoked{Withdrawn: true})
		}
	}
}

// putting reports whether the transfer is being published in one step.
func (t *transferActor) putting() bool {
	return t.state.Phase == transfer.PhaseCompleting && t.state.Gen.Upload == (transfer.UploadRef{}) && !t.state.Delivered
}

// receive downloads a small file into memory.
func (t *transferActor) receive(ctx actor.Context) {
	t.buffer.file.drop()
	size := t.state.Gen.Plan.Size
	t.buffer.file = &heldFile{revocable: t.isLargePut()}
	run := t.run
	held := t.buffer.file
	memory := t.cfg.Memory.Share(t.ID)
	digests := t.state.Digests()
	count := t.counter(t.cfg.Meter.Received)
	t.runWork(ctx, func(c context.Context) transfer.Event {
		body, err := run.Receive(size, count)
		if err != nil {
			return transfer.FetchFailed{Err: backend.AsError(err)}
		}
		defer func() { _ = body.Close() }()
		file, err := filecopy.Load(c, memory, filecopy.NewReader(body, size))
		if e, fromSource := errors.AsType[*errcode.Error](err); fromSource {
			return transfer.FetchFailed{Err: e}
		}
		if err != nil {
			return storeFailed(err)
		}
		// The transfer compares the digests itself, because a mismatch may make it try a mirror.
		ev := transfer.PartStored{Part: parts.Part{Number: 1, Size: size, CRC64: file.CRC64()}}
		if len(digests) > 0 {
			h := content.NewDigester(digests...)
			_, _ = h.Write(file.Bytes()) // never fails
			ev.Hashed = h.State()
			ev.HashedBytes = size
		}
		held.keep(file)
		return ev
	})
}

// releaseSlotEarly lets the next transfer start while a fully downloaded small file is being flushed to disk. This
// allows more files to share a single flush.
func (t *transferActor) releaseSlotEarly(ctx actor.Context) {
	s := &t.state
	small := s.Traits.ReadBack && s.Gen.Plan.Size <= s.Traits.PreferredPart
	onlyFlushRemains := s.Phase == transfer.PhaseCompleting && !s.Delivered && !s.Spec.RemoveSource
	if t.buffer.flushing || !small || !onlyFlushRemains {
		return
	}
	select {
	case t.cfg.Syncing <- struct{}{}:
		t.buffer.flushing = true
		ctx.Send(t.cfg.Admission, &admission.Release{ID: t.ID})
	default:
	}
}

// endFlushing releases the Config.Syncing semaphore if the slot was released early, and reports whether it was.
func (t *transferActor) endFlushing() bool {
	if !t.buffer.flushing {
		return false
	}
	t.buffer.flushing = false
	<-t.cfg.Syncing
	return true
}

// put writes the buffered file to its destination. If the buffer is no longer available, put succeeds only if an
// earlier attempt already wrote the file.
func put(ctx context.Context, held *heldFile, to filecopy.Target, large bool) transfer.Event {
	file := held.take()
	defer file.Release()
	if large {
		to.BeforeEnd = held.commit
	}
	sent := to
	replacesAny := to.Replace && to.ReplaceETag == ""
	if large && file != nil && replacesAny {
		if err := nameReplaced(ctx, &sent); err != nil {
			failed := storeFailed(err)
			failed.UploadLost = failed.Err.Code.Class() == errcode.Transient
			return failed
		}
	}
	info, err := filecopy.Publish(ctx, file, sent)
	_ = held.commit() // too late to withdraw from here on
	if err != nil {
		failed := writeFailed(&to, err)
		kind := storage.KindOf(err)
		temporary := kind != storage.ErrUnknown && failed.Err.Code.Class() == errcode.Transient
		// A proxy may have rejected the request as too large. The next attempt uses a multipart upload.
		mayBeTooLarge := kind == storage.ErrInvalid && large
		retryable := temporary || mayBeTooLarge || kind == storage.ErrMismatch
		if file != nil && !failed.Exists && retryable {
			failed.UploadLost = true // it must be fetched again
		}
		return failed
	}
	return published(info, to.CompleteOptions)
}

// nameReplaced makes a large write conditional on the destination's current ETag, so that a delayed request cannot
// overwrite the result of a later sync run. No condition is added if the object is missing or unreadable. This is
// needed only if the sync did not specify an ETag.
func nameReplaced(ctx context.Context, to *filecopy.Target) error {
	there, err := to.Backend.Stat(ctx, to.At)
	if errors.Is(err, storage.ErrNotFound) || errors.Is(err, backend.ErrNotPermitted) {
		return nil
	}
	to.ReplaceETag = there.ETag
	return err
}
