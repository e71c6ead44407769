package objstore

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"godwit/internal/retry"
	"godwit/internal/seedtest"
	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

func inVirtualTime(t *testing.T, name string, test func(*testing.T)) {
	t.Run(name, func(t *testing.T) { synctest.Test(t, test) })
}

func (b *bucket) expectAll(t *testing.T, opts backend.ListOptions) {
	t.Helper()
	if got, err := b.collect(t.Context(), opts); err != nil || !slices.Equal(got, b.names) {
		t.Fatalf("got %d keys and the error %v, want all %d", len(got), err, len(b.names))
	}
}

// TestRangesModel compares listings in ranges with the serial listing. The keys around the split points appear and
// vanish from one request to the next; all others must be the same.
func TestRangesModel(t *testing.T) {
	speedtest.Slow(t)
	layouts := [][]string{namesOf(50_000, flat), namesOf(50_000, foldersOf(500))}
	busy := errcode.Errorf(errcode.StoreUnavailable, "busy")
	var ranged int
	for seed := range seedtest.Seeds(speedtest.Cases(t, 6, 60, 200)) {
		inVirtualTime(t, fmt.Sprint(seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			indexed := layouts[random.IntN(len(layouts))]
			step := 500 * (1 + random.IntN(6))
			opts := backend.ListOptions{SplitPoints: indexOf(indexed, step, 1000+random.Int64N(rangeKeys))}
			if random.IntN(4) == 0 {
				opts.SplitPoints = nil
			}
			if random.IntN(4) == 0 {
				opts.After = strings.TrimPrefix(indexed[random.IntN(serialKeys)], root)
			}

			removed := random.IntN(len(indexed) - 2*rangeKeys)
			b := &bucket{names: slices.Concat(indexed[:removed], indexed[removed+random.IntN(2*rangeKeys):])}
			if random.IntN(5) == 0 { // one key is out of order
				b.names = slices.Insert(b.names, 2*serialKeys+random.IntN(serialKeys), root+"0000001.late")
			}
			want, wantErr := b.collect(t.Context(), backend.ListOptions{After: opts.After, Concurrency: 1})

			presence := map[string]uint64{} // a bit for each request
			for border := step; border < len(indexed); border += step {
				for _, name := range indexed[border-random.IntN(4) : border+random.IntN(6)] {
					presence[name] = random.Uint64()
				}
			}
			b.absent = func(name string, request int) bool { return presence[name]>>(request%64)&1 == 1 }
			shift := []int{0, 0, 0, -1, -700, -len(indexed), 1, 1500}[random.IntN(8)]
			if opts.After == "" || shift < 0 {
				b.start = func(right int) int { return right + shift }
			}
			if period := 5 + random.IntN(60); period < 25 {
				b.fail = func(q KeyQuery, request int) error {
					if q.Ahead && request%period == 0 {
						return busy
					}
					return nil
				}
			}
			opts.Retry.Retries = 10 * random.IntN(2)
			got, err := b.collect(t.Context(), opts)

			changes := func(name string) bool { return presence[name] != 0 }
			got = slices.DeleteFunc(got, changes)
			want = slices.DeleteFunc(want, changes)
			if errcode.Has(err, busy.Code) && opts.Retry.Retries == 0 {
				want = want[:min(len(got), len(want))]
			} else if (err == nil) != (wantErr == nil) {
				t.Errorf("got the error %v, want %v", err, wantErr)
			}
			if !slices.Equal(got, want) {
				t.Errorf("got %d keys that differ from the %d of the serial listing", len(got), len(want))
			}
			if b.mostAtOnce > 2 {
				ranged++
			}
		})
	}
	if ranged == 0 {
		t.Error("no listing has used ranges")
	}
}

func TestMillionKeys(t *testing.T) {
	speedtest.Full(t)
	byHour := func(i int) string {
		return fmt.Sprintf("logs/%02d/%02d/%02d/%07d", i/504_000, i/16_800%30, i/700%24, i)
	}
	for name, c := range map[string]struct {
		path    func(int) string
		indexed bool
	}{
		"index":          {flat, true},
		"folders":        {foldersOf(1000), false},
		"small folders":  {foldersOf(20), false},
		"nested folders": {byHour, false},
	} {
		inVirtualTime(t, name, func(t *testing.T) {
			b := &bucket{names: namesOf(1_000_000, c.path)}
			var opts backend.ListOptions
			if c.indexed {
				opts.SplitPoints = indexOf(b.names, 1000, 1000)
			}
			began := time.Now()
			b.expectAll(t, opts)
			took := time.Since(began)
			t.Logf("%v, %d requests, %d at once", took, b.requests, b.mostAtOnce)
			if took > 15*time.Second || b.requests > 1350 {
				t.Errorf("got %v and %d requests, want at most 15s and 1350", took, b.requests)
			}
		})
	}
}

func TestCostOfRanges(t *testing.T) {
	speedtest.Slow(t)
	large := namesOf(60_000, foldersOf(1000))
	index := indexOf(large, 1000, 1000)
	shrinking := slices.Concat(large[:12_000], namesOf(48_000, func(i int) string { return "z" + foldersOf(4)(i) }))
	for name, c := range map[string]struct {
		bucket           *bucket
		opts             backend.ListOptions
		requests, atOnce int
	}{
		"one key is left":        {&bucket{names: large[:1]}, backend.ListOptions{SplitPoints: index}, 1, 1},
		"small":                  {&bucket{names: large[:serialKeys]}, backend.ListOptions{SplitPoints: index}, 10, 1},
		"no folders":             {&bucket{names: namesOf(30_000, flat)}, backend.ListOptions{}, 30, 1},
		"sorted first":           {&bucket{names: large[:12_000]}, backend.ListOptions{SortFirst: true}, 12, 1},
		"two connections":        {&bucket{names: large}, backend.ListOptions{Concurrency: 2}, 60, 1},
		"four connections":       {&bucket{names: large}, backend.ListOptions{Concurrency: 4}, 80, 4},
		"start-after is ignored": {&bucket{names: large, start: func(int) int { return 0 }}, backend.ListOptions{SplitPoints: index}, 68, 5},
		"folders get smaller":    {&bucket{names: shrinking}, backend.ListOptions{}, 200, maxRanges + 2},
	} {
		inVirtualTime(t, name, func(t *testing.T) {
			b := c.bucket
			b.expectAll(t, c.opts)
			if b.requests > c.requests || b.mostAtOnce > c.atOnce {
				t.Errorf("got %d requests and %d at once, want at most %d and %d", b.requests, b.mostAtOnce, c.requests, c.atOnce)
			}
		})
	}
}

// The bubble also fails if the abandoned listing leaves a goroutine behind.
func TestRangesWaitForASlowReader(t *testing.T) {
	speedtest.Slow(t)
	synctest.Test(t, func(t *testing.T) {
		const length = 1000
		padding := strings.Repeat("x", length)
		b := &bucket{names: namesOf(60_000, func(i int) string { return flat(i) + padding })}
		read := 0
		for range b.list(t.Context(), backend.ListOptions{SplitPoints: indexOf(b.names, 1000, 1000)}) {
			read++
			if read == serialKeys+pageKeys {
				time.Sleep(time.Hour)
				break
			}
		}
		const want = firstRanges * rangeMemory / length
		if got := b.served - read; got == 0 || got > want {
			t.Errorf("got %d keys ahead of the reader, want 1 to %d", got, want)
		}
	})
}

func TestCanceledRangesEndWithAnError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := &bucket{names: namesOf(100_000, foldersOf(1000))}
		ctx, cancel := context.WithTimeout(t.Context(), 25*pageTime+time.Millisecond)
		defer cancel()
		if got, err := b.collect(ctx, backend.ListOptions{}); err == nil || !slices.Equal(got, b.names[:len(got)]) {
			t.Errorf("got %d keys and the error %v, want the first keys and an error", len(got), err)
		}
	})
}

func TestRangesOutlastAnOutage(t *testing.T) {
	speedtest.Slow(t)
	synctest.Test(t, func(t *testing.T) {
		b := &bucket{names: namesOf(200_000, foldersOf(1000))}
		began := time.Now()
		b.fail = func(KeyQuery, int) error {
			if age := time.Since(began); age > 25*pageTime && age < time.Minute {
				b.mostAtOnce = 0
				return errcode.Errorf(errcode.StoreUnavailable, "busy")
			}
			return nil
		}
		var waits atomic.Int32
		policy := retry.Policy{
			Retries: 1,
			Backoff: func(int) time.Duration { return time.Minute },
			Waiting: func(error, time.Duration) { waits.Add(1) },
		}
		b.expectAll(t, backend.ListOptions{Retry: policy})
		if got := waits.Load(); got != 1 {
			t.Errorf("got %d waits, want one of the current range", got)
		}
		if b.mostAtOnce < firstRanges {
			t.Errorf("got %d requests at once after the outage, want at least %d", b.mostAtOnce, firstRanges)
		}
	})
}
