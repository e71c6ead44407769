package job

import (
	"context"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/minio/crc64nvme"

	"godwit/actors/internal/admission"
	"godwit/actors/internal/fetch"
	"godwit/actors/internal/places"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/parts"
)

// receive fetches small content into memory.
func (t *job) receive(ctx actor.Context) {
	t.memory.Drop()
	t.memory = &fetch.Memory{Pool: t.cfg.Memory.Share(t.ID)}
	run, memory, size, digests := t.run, t.memory, t.state.Gen.Plan.Size, t.state.Digests()
	host := places.Host(t.state.SourceURL())
	t.runWork(ctx, func(c context.Context) transfer.Event {
		buf, err := memory.Pool.Get(c, int(size))
		if err != nil {
			return storeFailed(err)
		}
		if err := run.Receive(buf, func(n int64) { t.cfg.Meter.Received(t.namespace(), host, n) }); err != nil {
			memory.Pool.Put(buf)
			return transfer.FetchFailed{Err: err}
		}
		ev := transfer.PartStored{Part: parts.Part{Number: 1, Size: size, CRC64: crc64nvme.Checksum(buf)}}
		if len(digests) > 0 {
			h := content.NewDigester(digests...)
			_, _ = h.Write(buf) // never fails
			ev.Hashed, ev.HashedBytes = h.State(), size
		}
		memory.Keep(buf)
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

// put publishes the content that is in memory. If memory has no content, put can succeed only if an
// earlier attempt has already published the content.
func put(ctx context.Context, m *fetch.Memory, store backend.PartWriter, at backend.Location, opts backend.CompleteOptions) transfer.Event {
	content := m.Take()
	if content != nil {
		defer m.Pool.Put(content)
	}
	info, err := store.Put(ctx, at, content, opts)
	if err != nil {
		failed := storeFailed(err)
		if content != nil && storage.KindOf(err) != storage.ErrUnknown && failed.Err.Code.Class() == errcode.Transient {
			failed.UploadLost = true // it must be fetched again
		}
		return failed
	}
	return transfer.Published{CRC64: opts.CRC64, ETag: info.ETag}
}
