package fetch

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"godwit/actors/actorstest"
	"godwit/internal/seedtest"
	"godwit/internal/speedtest"
	"godwit/storage/backend"
)

// latency and testRate model a distant origin: each connection delivers a part in a quarter of a
// second.
const (
	latency  = 50 * time.Millisecond
	testRate = 4 * partSize
)

// readable is a rig whose download can be read while it runs.
func readable(t testing.TB, parts int) *rig {
	r := newRig(t, parts, false)
	r.cfg.Readers = &Readers{}
	r.cfg.ID = "a"
	r.cfg.Serving = func() {}
	r.source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Delay: latency, Rate: testRate} }
	return r
}

// read waits for bytes as a reader does and checks them. It returns the times to the first byte and
// to the last byte.
func (r *rig) read(t *testing.T, reader string, offset, size, ahead int64) (first, all time.Duration) {
	t.Helper()
	began := time.Now()
	for end := offset + size; offset < end; {
		upto, gen := r.cfg.Readers.Await(t.Context(), "a", ReadRequest{Reader: reader, Offset: offset, Ahead: ahead})
		if gen == nil {
			return first, time.Since(began) // all is stored
		}
		if first == 0 {
			first = time.Since(began)
		}
		upto = min(upto, end)
		body, err := r.objects.ReadBack(t.Context(), backend.Upload(gen.Upload), upto)
		if err != nil {
			t.Fatal(err)
		}
		got := make([]byte, upto-offset)
		want := make([]byte, upto-offset)
		if _, err := body.(io.ReaderAt).ReadAt(got, offset); err != nil {
			t.Fatal(err)
		}
		if _, err := io.ReadFull(r.source.Content().Reader(offset), want); err != nil || !bytes.Equal(got, want) {
			t.Fatalf("other bytes from %d to %d: %v", offset, upto, err)
		}
		offset = upto
	}
	return first, time.Since(began)
}

// TestReadersComeFirst seeks throughout a running download. The first byte must take barely longer
// than at the origin, regardless of the number of connections, and everything must be stored in the
// end.
func TestReadersComeFirst(t *testing.T) {
	speedtest.Slow(t)
	for _, connections := range []int{0, 1, 4} {
		t.Run(fmt.Sprint(connections), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := readable(t, 800)
				r.cfg.Connections = connections
				ended := make(chan struct{})
				go func() { defer close(ended); r.fetch() }()
				<-time.After(time.Second)
				random := rand.New(rand.NewPCG(seedtest.Seed(), 2))
				var took []time.Duration
				for range 40 {
					first, _ := r.read(t, "r", random.Int64N(790*partSize), partSize/2, 0)
					took = append(took, first)
					<-time.After(100 * time.Millisecond)
				}
				r.cfg.Readers.Leave("a", "r")
				slices.Sort(took)
				const oneRead = 8 << 10 * time.Second / testRate
				most := latency * 13 / 10
				if connections > 0 {
					most += oneRead // until another connection has ended
				}
				if took[20] > most || took[39] > most+oneRead {
					t.Errorf("the first byte took %v, %v at most", took[20], took[39])
				}
				<-ended
				if err := r.stored(); err != nil {
					t.Fatal(err)
				}
				if twice := r.source.Served() - r.cfg.Gen.Plan.Size; twice > 40*partSize {
					t.Errorf("%d bytes were fetched twice for 40 seeks", twice)
				}
			})
		})
	}
}

// TestReadAhead reads sequentially, faster than one connection can deliver, so other connections
// must help.
func TestReadAhead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := readable(t, 2000)
		go r.fetch()
		<-time.After(2 * time.Second)
		const size = 100 * partSize
		if _, all := r.read(t, "r", 1500*partSize+7, size, 32*partSize); all > size*time.Second/testRate/4 {
			t.Errorf("%d bytes took %v; one connection needs %v", size, all, size*time.Second/testRate)
		}
		r.run.Stop()
		r.run.Wait()
	})
}

// TestReadersShare runs a sequential reader and a seeking reader concurrently.
func TestReadersShare(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := readable(t, 2000)
		r.cfg.Connections = 4
		go r.fetch()
		<-time.After(2 * time.Second)
		row := make(chan time.Duration, 1)
		seeks := make(chan time.Duration, 1)
		go func() {
			_, all := r.read(t, "row", 1000*partSize+7, 20*partSize, 32*partSize)
			row <- all
		}()
		go func() {
			var sum time.Duration
			for i := range int64(10) {
				first, _ := r.read(t, "seeks", (1200+50*i)*partSize+9, 100, 0)
				sum += first
			}
			seeks <- sum / 10
		}()
		all := <-row
		first := <-seeks
		if all > 20*partSize*time.Second/testRate*3/2 || first > 2*latency {
			t.Errorf("20 parts in a row took %v, the first byte after a seek %v", all, first)
		}
		r.run.Stop()
		r.run.Wait()
	})
}

// TestReadersGetTheAllowance seeks while a rate limit delays many connections. The reader must not
// queue behind them.
func TestReadersGetTheAllowance(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := readable(t, 800)
		r.run.Limit(testRate)
		go r.fetch()
		<-time.After(2 * time.Second)
		for i := range int64(5) {
			first, all := r.read(t, "r", (300+100*i)*partSize, partSize, 0)
			if first > 5*latency || all > partSize*time.Second/testRate*3/2+latency {
				t.Errorf("the first byte took %v, a part %v; the limit needs %v", first, all, partSize*time.Second/testRate)
			}
		}
		r.run.Stop()
		r.run.Wait()
	})
}

// TestReaderOfNothing waits for a transfer that is not being fetched, and waits past the deadline.
func TestReaderOfNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := readable(t, 10)
		if _, gen := r.cfg.Readers.Await(t.Context(), "a", ReadRequest{Reader: "r"}); gen != nil {
			t.Error("somebody fetches")
		}
		r.source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Delay: time.Hour} }
		go r.fetch()
		synctest.Wait()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if end, gen := r.cfg.Readers.Await(ctx, "a", ReadRequest{Reader: "r", Offset: 5}); end != 0 || gen == nil {
			t.Errorf("Await past its deadline = %d, %v; want 0 and the generation", end, gen)
		}
		r.run.Stop()
		r.run.Wait()
	})
}
