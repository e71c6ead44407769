package fetch

import (
	"context"
	"io"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"godwit/actors/actorstest"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/parts"
)

// hollowStore pretends to receive a stream without reading it, and measures the parts that it would hold in memory.
type hollowStore struct {
	backend.PartWriter
	size int64
	held atomic.Int64
	// peak belongs to the only worker of the stream.
	peak int64
}

func (s *hollowStore) OpenPart(_ context.Context, _ backend.Upload, number int, offset, size int64) (backend.PartSink, error) {
	s.peak = max(s.peak, s.held.Add(size))
	return &hollowSink{store: s, buffer: size, part: backend.Part{Number: number, Offset: offset}}, nil
}

type hollowSink struct {
	backend.PartSink
	store  *hollowStore
	buffer int64
	part   backend.Part
}

func (w *hollowSink) ReadFrom(io.Reader) (int64, error) {
	w.part.Size = min(w.buffer, w.store.size-w.part.Offset)
	return w.part.Size, nil
}

func (w *hollowSink) Len() int64 { return w.part.Size }

func (w *hollowSink) Discard() { w.store.held.Add(-w.buffer) }

func (w *hollowSink) Commit(context.Context) (backend.Part, error) {
	time.Sleep(time.Second)
	w.Discard()
	return w.part, nil
}

func TestFewerPartsAreInFlightAsTheyGrow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 1, true)
		store := &hollowStore{PartWriter: r.objects, size: 100 << 30}
		r.store = store
		r.cfg.Gen.Plan = parts.Plan{Size: content.UnknownSize, PartSize: 16 << 20, Growing: true}
		r.cfg.Gen.Resumable = false
		r.source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{NoSize: true, NoRanges: true} }
		resp, err := r.source.Open(r.run.Context(), backend.Request{Length: content.UnknownSize})
		if err != nil {
			t.Fatal(err)
		}
		r.run.Keep(resp)
		r.fetch()
		events := r.take()
		if ended, _ := events[len(events)-1].(transfer.Ended); ended.Size != store.size {
			t.Fatalf("the stream ended with %#v, want %d bytes", events[len(events)-1], store.size)
		}
		if want := int64(128 << 20); store.peak != want {
			t.Errorf("the parts took up to %d MiB, want %d", store.peak>>20, want>>20)
		}
	})
}
