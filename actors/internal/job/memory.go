package job

import (
	"context"
	"errors"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/admission"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/filecopy"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/parts"
)

// receive fetches small content into memory.
func (t *job) receive(ctx actor.Context) {
	t.held.drop()
	t.held = &heldFile{}
	run := t.run
	held := t.held
	memory := t.cfg.Memory.Share(t.ID)
	size := t.state.Gen.Plan.Size
	digests := t.state.Digests()
	host := t.state.Server().Host()
	t.runWork(ctx, func(c context.Context) transfer.Event {
		body, err := run.Receive(size, func(n int64) { t.cfg.Meter.Received(t.namespace(), host, n) })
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

// releaseSlotEarly lets the next transfer start while a fully received small file waits for the
// disk. The more files wait together, the fewer syncs they need.
func (t *job) releaseSlotEarly(ctx actor.Context) {
	s := &t.state
	if t.syncing || s.Phase != transfer.PhaseCompleting || s.Gen.Upload != (transfer.UploadRef{}) || !s.Traits.ReadBack {
		return
	}
	select {
	case t.cfg.Syncing <- struct{}{}:
		t.syncing = true
		ctx.Send(t.cfg.Admission, &admission.Release{ID: t.ID})
	default:
	}
}

// endSyncing reports whether the slot was released early, and stops counting the transfer.
func (t *job) endSyncing() bool {
	if !t.syncing {
		return false
	}
	t.syncing = false
	<-t.cfg.Syncing
	return true
}

// put publishes the file that is held. Without a file, put can succeed only if an earlier attempt has
// already published it.
func put(ctx context.Context, held *heldFile, to filecopy.Target) transfer.Event {
	file := held.take()
	defer file.Release()
	info, err := filecopy.Publish(ctx, file, to)
	if err != nil {
		failed := storeFailed(err)
		if file != nil && storage.KindOf(err) != storage.ErrUnknown && failed.Err.Code.Class() == errcode.Transient {
			failed.UploadLost = true // it must be fetched again
		}
		return failed
	}
	return published(info, to.CompleteOptions)
}
