package fetch

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"godwit/actors/actorstest"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/errcode"
)

// smallMemory is a store with buffers for only a few parts.
type smallMemory struct {
	backend.PartWriter
	buffers chan struct{}
}

func (m smallMemory) OpenPart(ctx context.Context, up backend.Upload, number int, offset, size int64) (backend.PartSink, error) {
	m.buffers <- struct{}{}
	sink, err := m.PartWriter.OpenPart(ctx, up, number, offset, size)
	return smallMemorySink{sink, m.buffers}, err
}

type smallMemorySink struct {
	backend.PartSink
	buffers chan struct{}
}

func (s smallMemorySink) Commit(ctx context.Context) (backend.Part, error) {
	defer func() { <-s.buffers }()
	return s.PartSink.Commit(ctx)
}

func (s smallMemorySink) Discard() {
	s.PartSink.Discard()
	<-s.buffers
}

func newQueueRig(t *testing.T, parts, buffers int) *rig {
	r := newRig(t, parts, true)
	r.store = smallMemory{r.objects, make(chan struct{}, buffers)}
	r.cfg.Hash = true
	r.cfg.ManyRequests = true
	r.cfg.Digests = []string{"sha256"}
	return r
}

// fetchHashed runs up to the given number of attempts, and checks the parts and the hash.
func fetchHashed(r *rig, attempts int) error {
	gen := &r.cfg.Gen
	for ; attempts > 0 && !gen.Ledger.Complete(gen.Plan); attempts-- {
		r.fetch()
		for _, ev := range r.take() {
			if stored, ok := ev.(transfer.PartStored); ok && stored.HashedBytes > gen.HashedBytes {
				gen.Hashed = stored.Hashed
				gen.HashedBytes = stored.HashedBytes
			}
		}
		r.again()
	}
	if err := r.stored(); err != nil {
		return err
	}
	if got, want := NewHasher(r.cfg.Digests, gen).Sum(), r.source.Content().SHA256(); got != want {
		return fmt.Errorf("SHA-256 of %d bytes is %s, want %s", gen.HashedBytes, got, want)
	}
	return nil
}

func TestHashFromMemoryUsesSeveralConnections(t *testing.T) {
	for name, c := range map[string]struct {
		manyRequests         bool
		buffers, least, most int
	}{
		"parallel":     {true, 100, 8, maxConnections},
		"one request":  {false, 100, 1, 1},
		"small memory": {true, 2, 2, 3},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := newQueueRig(t, 200, c.buffers)
			r.cfg.ManyRequests = c.manyRequests
			r.cfg.Refetched = func(_ string, n int64) { t.Errorf("%s: fetched %d bytes again", name, n) }
			r.source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: 4 * partSize} }
			if err := fetchHashed(r, 1); err != nil {
				t.Errorf("%s: %v", name, err)
			}
			if _, most := r.source.Active(); most < c.least || most > c.most {
				t.Errorf("%s: used %d connections, want %d to %d", name, most, c.least, c.most)
			}
		})
	}
}

func TestHashFromMemoryEndsIfAPartAlwaysFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newQueueRig(t, 200, 100)
		r.source.Script = func(_ int, req backend.Request) actorstest.Answer {
			if req.Offset == 100*partSize {
				return actorstest.Answer{Delay: time.Minute, Err: errcode.Errorf(errcode.Connect, "refused")}
			}
			return actorstest.Answer{Rate: 4 * partSize, Length: partSize}
		}
		r.fetch()
		events := r.take()
		failed, _ := events[len(events)-1].(transfer.FetchFailed)
		if n := len(r.source.Requests()); failed.Err == nil || failed.Active != 0 || n > 150 {
			t.Errorf("ended with %+v after %d requests", events[len(events)-1], n)
		}
	})
}

func TestHashFromMemoryWithAnyShapeOfSource(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		script := draw(rt)
		parts := rapid.IntRange(1, 16).Draw(rt, "parts")
		buffers := rapid.IntRange(1, 6).Draw(rt, "buffers")
		var problem error
		synctest.Test(t, func(t *testing.T) {
			r := newQueueRig(t, parts, buffers)
			// Count the requests for each part. With one count for all, only later parts might ever get the good answers,
			// and these are dropped.
			requests := map[int]int{}
			r.source.Script = func(_ int, req backend.Request) actorstest.Answer {
				part := int(req.Offset / partSize)
				requests[part]++
				answer := script(part+requests[part], req)
				answer.Rate = min(max(answer.Rate, partSize), 4*partSize) // slow enough to get more connections
				return answer
			}
			problem = fetchHashed(r, 500)
		})
		if problem != nil {
			rt.Fatal(problem)
		}
	})
}
