package fetch

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"godwit/actors/actorstest"
	"godwit/internal/faulttest"
	"godwit/internal/panics"
	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/storage/storagetest"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/parts"
)

const partSize = 64 << 10

// rig is a test fixture that runs one fetcher in virtual time and records everything that the
// fetcher reports.
type rig struct {
	source  *actorstest.Source
	objects *actorstest.Objects
	store   backend.PartWriter
	run     *Run
	cfg     Config
	panics  any

	mu     sync.Mutex
	events []transfer.Event
}

func newRig(t testing.TB, parts int, buffered bool) *rig {
	return newRigSize(t, int64(parts)*partSize, buffered)
}

func newRigSize(t testing.TB, size int64, buffered bool) *rig {
	r := &rig{
		source: actorstest.NewSource(t, size),
		objects: actorstest.NewObjects(backend.Limits{
			MinPart: 1, MaxPart: 1 << 30, Preferred: partSize, MaxParts: 10000, Buffered: buffered,
		}),
		run: NewRun(context.Background()),
	}
	r.store = r.objects
	up, err := r.objects.Begin(context.Background(), storagetest.At("/o"), backend.BeginOptions{Token: "t"})
	if err != nil {
		panic(err)
	}
	r.cfg = Config{
		Gen: transfer.Generation{
			Number: 1, Validator: content.Validator{ETag: `"1"`}, Resumable: true, Token: "t", Upload: transfer.UploadRef(up),
			Plan: parts.Plan{Size: size, PartSize: partSize},
		},
		Request: func(offset, length int64) backend.Request {
			return backend.Request{URL: "https://origin.example/o", Offset: offset, Length: length}
		},
		Source: r.source, Report: r.report, Received: func(int64) {}, Refetched: func(string, int64) {},
		StoreFailed: func(err error) transfer.Event {
			return transfer.StoreFailed{Err: errcode.Errorf(errcode.StoreUnavailable, "%v", err)}
		},
	}
	return r
}

func (r *rig) report(ev transfer.Event) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.events = append(r.events, ev)
}

// fetch runs one fetcher to its end; a panic is kept.
func (r *rig) fetch() {
	r.run.Begin()
	defer r.run.Done()
	defer func() { r.panics = recover() }()
	r.cfg.Store = r.store
	Fetch(r.run, r.cfg)
}

// again starts a new run from the stored parts, as the owner of a failed fetcher does.
func (r *rig) again() {
	r.run.Stop()
	r.run.Wait()
	r.run = NewRun(context.Background())
	r.take()
	found, err := r.objects.ListParts(context.Background(), backend.Upload(r.cfg.Gen.Upload))
	if err != nil {
		panic(err)
	}
	r.cfg.Gen.Ledger = parts.Ledger{}
	for _, part := range found {
		if _, size := r.cfg.Gen.Plan.Part(part.Number); part.Size < size {
			r.cfg.Gen.Ledger.AddBeginning(parts.Part(part))
		} else {
			r.cfg.Gen.Ledger.Add(parts.Part(part))
		}
	}
}

func (r *rig) take() []transfer.Event {
	r.mu.Lock()
	defer r.mu.Unlock()
	out := r.events
	r.events = nil
	return out
}

// stored checks that the parts of the ledger are the content, each once.
func (r *rig) stored() error {
	r.again()
	if !r.cfg.Gen.Ledger.Complete(r.cfg.Gen.Plan) {
		return fmt.Errorf("%d parts are stored, %d bytes", r.cfg.Gen.Ledger.Count(), r.cfg.Gen.Ledger.Bytes())
	}
	body, err := r.objects.ReadBack(context.Background(), backend.Upload(r.cfg.Gen.Upload), r.cfg.Gen.Plan.Size)
	if err != nil {
		return nil // a store that cannot be read back checks when it completes
	}
	got, err := io.ReadAll(body)
	if err != nil {
		return err
	}
	want, err := io.ReadAll(r.source.Content().Reader(0))
	if err != nil {
		return err
	}
	if !bytes.Equal(got, want) {
		return fmt.Errorf("%d bytes that differ from the content", len(got))
	}
	return nil
}

// draw generates a source with random behavior that always serves some bytes eventually.
func draw(t *rapid.T) func(int, backend.Request) actorstest.Answer {
	answers := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) actorstest.Answer {
		a := actorstest.Answer{Delay: time.Duration(rapid.IntRange(0, 200).Draw(t, "delay")) * time.Millisecond}
		switch rapid.IntRange(0, 6).Draw(t, "shape") {
		case 0:
			a.Err = errcode.Errorf(errcode.Connect, "refused")
		case 1:
			a.Cut = rapid.Int64Range(1, 4*partSize).Draw(t, "cut")
		case 2:
			a.Cut = rapid.Int64Range(1, 4*partSize).Draw(t, "cut")
			a.Stall = time.Minute
		case 3:
			a.Length = rapid.Int64Range(1, 3*partSize).Draw(t, "length")
		case 4:
			a.Whole = true
		case 5:
			a.Rate = rapid.Int64Range(partSize/8, 8*partSize).Draw(t, "rate")
		}
		return a
	}), 1, 20).Draw(t, "answers")
	return func(n int, _ backend.Request) actorstest.Answer {
		if n%3 == 0 {
			return actorstest.Answer{}
		}
		return answers[n%len(answers)]
	}
}

// TestAnyShapeOfSource fetches from sources that reset, stall, send less than requested, stop
// supporting ranges, or refuse. In the end every part must be stored, and none reported twice.
func TestAnyShapeOfSource(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		script := draw(rt)
		size := rapid.Int64Range(1, 12*partSize).Draw(rt, "size")
		buffered := rapid.Bool().Draw(rt, "buffered")
		connections := rapid.IntRange(0, 4).Draw(rt, "connections")
		// rapid.T must not be used in a synctest bubble, so the result is passed out in a variable.
		var problem error
		synctest.Test(t, func(*testing.T) {
			r := newRigSize(t, size, buffered)
			r.source.Script = script
			r.cfg.Connections = connections
			seen := map[int]bool{}
			for range 500 {
				r.fetch()
				for _, ev := range r.events {
					if p, ok := ev.(transfer.PartStored); ok && seen[p.Part.Number] {
						problem = fmt.Errorf("part %d was reported twice", p.Part.Number)
					} else if ok {
						seen[p.Part.Number] = true
					}
				}
				r.again()
				if r.cfg.Gen.Ledger.Complete(r.cfg.Gen.Plan) {
					break
				}
			}
			if err := r.stored(); err != nil && problem == nil {
				problem = err
			}
			synctest.Wait()
			if now, _ := r.source.Active(); now != 0 && problem == nil {
				problem = fmt.Errorf("%d answers were left open", now)
			}
			if r.run.InFlight() != 0 && problem == nil {
				problem = fmt.Errorf("%d bytes in flight at the end", r.run.InFlight())
			}
		})
		if problem != nil {
			rt.Fatalf("fetching the drawn source: %v", problem)
		}
	})
}

// TestShareBoundsConnections makes all connections equally slow, so that adding connections helps.
// Their number must never exceed the requested limit or the host's share, which may change during
// the test.
func TestShareBoundsConnections(t *testing.T) {
	speedtest.Slow(t)
	tests := map[string]struct{ connections, share, least, most int }{
		"automatic":       {0, 0, 6, 16},
		"asked for":       {3, 0, 3, 3},
		"share":           {0, 2, 2, 2},
		"share of one":    {0, 1, 1, 1},
		"the lesser of 2": {5, 3, 3, 3},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t, 256, false)
				r.source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: 8 * partSize} }
				r.cfg.Connections = test.connections
				r.run.Share(test.share, nil)
				r.fetch()
				if err := r.stored(); err != nil {
					t.Fatal(err)
				}
				if _, most := r.source.Active(); most < test.least || most > test.most {
					t.Errorf("%d connections, want %d to %d", most, test.least, test.most)
				}
			})
		})
	}
}

// TestShareFalls takes connections away from a running fetcher.
func TestShareFalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 512, false)
		r.source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: 8 * partSize} }
		r.run.Share(6, nil)
		go r.fetch()
		<-time.After(4 * time.Second)
		if now, _ := r.source.Active(); now < 4 {
			t.Errorf("%d connections before, want up to 6", now)
		}
		r.run.Share(2, nil)
		<-time.After(time.Second)
		if now, _ := r.source.Active(); now > 2 {
			t.Errorf("%d connections with a share of 2", now)
		}
		r.run.Stop()
		r.run.Wait()
	})
}

// TestShareFallsWithinAPart has other transfers wait for a connection. The connection must close
// long before its part is complete, without losing a byte.
func TestShareFallsWithinAPart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 64, false)
		r.source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: partSize / 16} }
		r.cfg.Refetched = func(_ string, n int64) { t.Errorf("%d bytes have to be fetched again", n) }
		r.run.Share(4, nil)
		go r.fetch()
		<-time.After(10 * time.Second)
		began := time.Now()
		closed := make(chan int, 1)
		r.run.Share(3, func() {
			now, _ := r.source.Active()
			closed <- now
		})
		if now := <-closed; now != 3 || time.Since(began) > 5*time.Second {
			t.Errorf("%d connections after %v with a share of 3", now, time.Since(began))
		}
		r.run.Stop()
		r.run.Wait()
	})
}

// TestRateLimit raises and lowers the rate limit during a fetch. The fetch must take the expected
// time and lose no connection.
func TestRateLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 64, false)
		r.run.Limit(partSize)
		began := time.Now()
		go func() {
			<-time.After(10 * time.Second)
			r.run.Limit(4 << 20)
			<-time.After(250 * time.Millisecond)
			r.run.Limit(2 * partSize)
		}()
		r.fetch()
		if err := r.stored(); err != nil {
			t.Fatal(err)
		}
		// 10 parts at the initial rate, 16 immediately, and 38 at twice the rate, give or take
		// bursts.
		if took := time.Since(began); took < 22*time.Second || took > 32*time.Second {
			t.Errorf("it took %v", took)
		}
		for _, ev := range r.take() {
			if _, ok := ev.(transfer.PartStored); !ok {
				t.Errorf("reported %T", ev)
			}
		}
	})
}

// TestPanicsReachTheOwner has the source and the store panic in a worker, or in the background. The
// panic must reach the fetcher's caller, and no goroutine may leak.
func TestPanicsReachTheOwner(t *testing.T) {
	type fault struct {
		op   storagetest.Op
		body bool
		open bool
	}
	faults := map[string]fault{
		"open part": {op: storagetest.OpOpenPart}, "write": {op: storagetest.OpReadFrom}, "commit": {op: storagetest.OpCommit},
		"body": {body: true}, "open": {open: true},
	}
	for name, f := range faults {
		for _, buffered := range []bool{false, true} {
			t.Run(fmt.Sprint(name, " buffered ", buffered), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					r := newRig(t, 64, buffered)
					calls := 0
					hooked := storagetest.NewFaults(t, func(c storagetest.Call) storagetest.Fault {
						if c.Op == f.op {
							calls++
							if calls == 9 {
								faulttest.Hit(t)
								panic("a bug")
							}
						}
						return storagetest.Fault{}
					})
					if f.op != "" {
						r.store = hooked.Objects(r.objects)
					} else {
						hooked.Hook = nil
					}
					r.source.Script = func(n int, _ backend.Request) actorstest.Answer {
						switch {
						case n == 3 && f.body:
							return actorstest.Answer{PanicBody: "a bug"}
						case n == 3 && f.open:
							return actorstest.Answer{Panic: "a bug"}
						}
						return actorstest.Answer{Rate: 8 * partSize, Length: 8 * partSize}
					}
					r.fetch()
					if e := panics.Recovered(r.panics); e == nil || e.Value != "a bug" {
						t.Fatalf("the panic was %v", r.panics)
					}
					r.run.Wait()
					synctest.Wait()
					if now, _ := r.source.Active(); now != 0 {
						t.Errorf("%d answers were left open", now)
					}
				})
			})
		}
	}
}

// TestStop stops a fetcher at any time. The fetcher must return immediately; the synctest bubble
// detects leaked goroutines.
func TestStop(t *testing.T) {
	for _, after := range []time.Duration{0, time.Millisecond, 70 * time.Millisecond, 3 * time.Second} {
		t.Run(after.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t, 256, true)
				r.source.Script = func(n int, _ backend.Request) actorstest.Answer {
					return actorstest.Answer{Delay: 50 * time.Millisecond, Rate: 2 * partSize, Cut: 3 * partSize, Stall: time.Hour}
				}
				if after == 0 {
					faulttest.AllowMisses(t) // the fetcher may stop before its first request
				}
				ended := make(chan struct{})
				go func() { defer close(ended); r.fetch() }()
				<-time.After(after)
				stopped := time.Now()
				r.run.Stop()
				<-ended
				r.run.Wait()
				if took := time.Since(stopped); took > 0 {
					t.Errorf("stopping took %v", took)
				}
				for _, ev := range r.take() {
					if _, ok := ev.(transfer.PartStored); !ok {
						t.Errorf("a stopped fetcher reported %T", ev)
					}
				}
				if now, _ := r.source.Active(); now != 0 {
					t.Errorf("%d answers were left open", now)
				}
			})
		})
	}
}

// TestInterruptionsCostNoBytes stops a slow fetcher repeatedly and checks that nothing is fetched
// twice. It also checks what a kill would lose: at any moment, the store lags behind the received
// bytes by half a second's worth of data per connection.
func TestInterruptionsCostNoBytes(t *testing.T) {
	speedtest.Slow(t)
	for _, connections := range []int{1, 4} {
		t.Run(fmt.Sprint(connections), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				const rate = 256 << 10
				r := newRigSize(t, 10<<20, false)
				r.cfg.Gen.Plan.PartSize = 2 << 20
				r.cfg.Connections = connections
				r.source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: rate} }
				for !r.cfg.Gen.Ledger.Complete(r.cfg.Gen.Plan) {
					go r.fetch()
					<-time.After(3333 * time.Millisecond)
					lost := r.source.Served() - r.kept(t)
					most := int64(connections) * rate * 6 / 10
					if lost > most {
						t.Errorf("a kill would cost %d bytes, want at most %d", lost, most)
					}
					r.again()
				}
				if err := r.stored(); err != nil {
					t.Fatal(err)
				}
				if twice := r.source.Served() - r.cfg.Gen.Plan.Size; twice != 0 {
					t.Errorf("%d bytes were fetched twice", twice)
				}
			})
		})
	}
}

// kept returns how many bytes another user of the store would see.
func (r *rig) kept(t *testing.T) (n int64) {
	parts, err := r.objects.ListParts(t.Context(), backend.Upload(r.cfg.Gen.Upload))
	if err != nil {
		t.Fatal(err)
	}
	for _, part := range parts {
		n += part.Size
	}
	return n
}

// TestSlowPartsMakeShortJournals counts how often the parts of a slow source are stored. A store
// reads a hundred entries for each part, and that limit must also cover the entries that
// interruptions add.
func TestSlowPartsMakeShortJournals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRigSize(t, 4<<20, false)
		r.cfg.Gen.Plan.PartSize = 4 << 20
		r.source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: 32 << 10} }
		r.fetch()
		if stored := len(r.take()); stored < 10 || stored > 51 {
			t.Errorf("a part was stored %d times", stored)
		}
	})
}

// TestFinishStoresWhatThereIs ends a slow fetcher gracefully. The fetcher must end immediately and
// keep the received bytes.
func TestFinishStoresWhatThereIs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRigSize(t, 10<<20, false)
		r.cfg.Gen.Plan.PartSize = 2 << 20
		r.source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: 64 << 10} }
		go r.fetch()
		<-time.After(1700 * time.Millisecond)
		began := time.Now()
		r.run.Finish()
		r.run.Wait()
		if took := time.Since(began); took > 2*time.Second {
			t.Errorf("it took %v", took)
		}
		var reported parts.Ledger
		for _, ev := range r.take() {
			if grown, ok := ev.(transfer.PartGrown); ok {
				reported.AddBeginning(grown.Part)
			}
		}
		if reported.Bytes() != r.source.Served() {
			t.Errorf("%d bytes were reported, %d received", reported.Bytes(), r.source.Served())
		}
	})
}

// TestKeptAnswer checks that an already open response is used if it fits, and closed otherwise.
func TestKeptAnswer(t *testing.T) {
	tests := map[string]struct {
		offset   int64
		have     []int
		requests int
	}{
		"from the start": {0, nil, 1},
		"from a part":    {2 * partSize, []int{1, 2}, 1},
		"not needed":     {0, []int{1, 2}, 2},
		"between parts":  {5, []int{1}, 2},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t, 4, false)
				r.cfg.Connections = 1
				for _, n := range test.have {
					content, err := r.objects.OpenPart(t.Context(), backend.Upload(r.cfg.Gen.Upload), n, int64(n-1)*partSize, partSize)
					if err != nil {
						t.Fatal(err)
					}
					if _, err := content.ReadFrom(io.LimitReader(r.source.Content().Reader(int64(n-1)*partSize), partSize)); err != nil {
						t.Fatal(err)
					}
					part, err := content.Commit(t.Context())
					if err != nil {
						t.Fatal(err)
					}
					r.cfg.Gen.Ledger.Add(parts.Part(part))
				}
				resp, err := r.source.Open(r.run.Context(), backend.Request{Offset: test.offset, Length: content.UnknownSize})
				if err != nil {
					t.Fatal(err)
				}
				if !r.run.Keep(resp) {
					t.Fatal("the answer was not kept")
				}
				r.fetch()
				if err := r.stored(); err != nil {
					t.Fatal(err)
				}
				if got := len(r.source.Requests()); got != test.requests {
					t.Errorf("%d requests, want %d", got, test.requests)
				}
				if now, _ := r.source.Active(); now != 0 {
					t.Errorf("%d answers were left open", now)
				}
			})
		})
	}
}

// TestKeepAfterStop checks that a response that arrives too late is closed.
func TestKeepAfterStop(t *testing.T) {
	r := newRig(t, 1, false)
	resp, err := r.source.Open(t.Context(), backend.Request{Length: content.UnknownSize})
	if err != nil {
		t.Fatal(err)
	}
	r.run.Stop()
	if r.run.Keep(resp) {
		t.Error("a stopped run kept an answer")
	}
	if now, _ := r.source.Active(); now != 0 {
		t.Error("the answer was left open")
	}
}

// TestUnknownLength fetches streams of unknown length, in many sizes close to the part size.
func TestUnknownLength(t *testing.T) {
	for _, size := range []int64{0, 1, partSize - 1, partSize, partSize + 1, 3 * partSize} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRigSize(t, size, false)
				r.cfg.Gen.Plan = parts.Plan{Size: content.UnknownSize, PartSize: partSize, Growing: true}
				r.cfg.Gen.Resumable = false
				r.source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{NoSize: true, NoRanges: true} }
				resp, err := r.source.Open(r.run.Context(), backend.Request{Length: content.UnknownSize})
				if err != nil {
					t.Fatal(err)
				}
				r.run.Keep(resp)
				r.fetch()
				events := r.take()
				ended, ok := events[len(events)-1].(transfer.Ended)
				if !ok || ended.Size != size {
					t.Fatalf("ended with %T %v, want %d bytes", events[len(events)-1], events[len(events)-1], size)
				}
				if stored := len(events) - 1; int64(stored) != (size+partSize-1)/partSize {
					t.Errorf("%d parts", stored)
				}
			})
		})
	}
}

// TestFailedCommitGivesMemoryBack looks at the writers after the store refused
// their parts.
func TestFailedCommitGivesMemoryBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 4, true)
		counted := &countingStore{PartWriter: r.objects}
		r.store = storagetest.NewFaults(t, storagetest.FailOps(storagetest.Refused(), storagetest.OpCommit)).Objects(counted)
		r.fetch()
		if counted.opened == 0 || counted.discarded != counted.opened {
			t.Errorf("%d of %d parts were discarded", counted.discarded, counted.opened)
		}
		events := r.take()
		if len(events) != 1 {
			t.Fatalf("%d events, want one failure: %v", len(events), events)
		}
		if _, ok := events[0].(transfer.StoreFailed); !ok {
			t.Errorf("reported %T", events[0])
		}
	})
}

// countingStore counts writers that were opened and discarded.
type countingStore struct {
	backend.PartWriter
	mu                sync.Mutex
	opened, discarded int
}

func (s *countingStore) OpenPart(ctx context.Context, up backend.Upload, n int, offset, size int64) (backend.PartSink, error) {
	w, err := s.PartWriter.OpenPart(ctx, up, n, offset, size)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.opened++
	return &countingWriter{PartSink: w, store: s}, err
}

type countingWriter struct {
	backend.PartSink
	store *countingStore
}

func (w *countingWriter) Discard() {
	w.store.mu.Lock()
	defer w.store.mu.Unlock()
	w.store.discarded++
	w.PartSink.Discard()
}
