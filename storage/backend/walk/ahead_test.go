package walk

import (
	"context"
	"fmt"
	"hash/fnv"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"godwit/internal/hostgate"
	"godwit/internal/panics"
	"godwit/internal/retry"
	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/hostlimit"
)

const roundTrip = 40 * time.Millisecond

// distant is a server that is a round trip away.
type distant struct {
	// entries returns the names in a folder. Those of folders end in a slash.
	entries func(dir string) ([]string, error)
	// delay replaces roundTrip if it is not nil.
	delay func(dir string) time.Duration
	// refusal, if not nil, is the response to a request beyond the first accepted at a time.
	refusal  error
	accepted int

	mu                  sync.Mutex
	reads               []string
	busy, peak, refused int
}

func (s *distant) tree(concurrency int) Tree {
	return Tree{ReadDir: s.readDir, Concurrency: concurrency}
}

func (s *distant) readDir(ctx context.Context, dir string, add func(backend.Info) error) error {
	pass, err := hostgate.Enter(ctx, hostgate.Request{Subject: dir})
	if err != nil {
		return err
	}
	defer pass.Leave()
	if err := s.begin(dir); err != nil {
		time.Sleep(time.Millisecond)
		return err
	}
	defer pass.Report(hostlimit.Served)
	defer s.end()
	delay := roundTrip
	if s.delay != nil {
		delay = s.delay(dir)
	}
	if retry.Sleep(ctx, delay) != nil {
		return interrupted(ctx)
	}
	names, err := s.entries(dir)
	for _, name := range names {
		name, isDir := strings.CutSuffix(name, "/")
		if err := add(backend.Info{Path: name, Dir: isDir}); err != nil {
			return err
		}
	}
	return err
}

func (s *distant) begin(dir string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.refusal != nil && s.busy == s.accepted {
		s.refused++
		return s.refusal
	}
	s.reads = append(s.reads, dir)
	s.busy++
	s.peak = max(s.peak, s.busy)
	return nil
}

func (s *distant) end() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.busy--
}

// load returns how many reads have begun, and how many are running.
func (s *distant) load() (begun, busy int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.reads), s.busy
}

// gated returns a context whose requests pass a new gate.
func gated(t *testing.T) context.Context {
	return hostgate.New().Context(t.Context(), hostgate.Call{Host: "files.example"})
}

func numbered(format string, n int) []string {
	names := make([]string, n)
	for i := range names {
		names[i] = fmt.Sprintf(format, i)
	}
	return names
}

// regular returns a tree in which each folder has some files, and the subfolders of its level.
func regular(files int, subfolders ...int) *distant {
	return &distant{entries: func(dir string) ([]string, error) {
		level := strings.Count(dir, "/")
		names := numbered(fmt.Sprint("f", level, "-%d"), files)
		if level < len(subfolders) {
			names = append(names, numbered("d%d/", subfolders[level])...)
		}
		return names, nil
	}}
}

func hashOf(seed int, path string) int {
	h := fnv.New32a()
	_, _ = fmt.Fprint(h, seed, path)
	return int(h.Sum32() >> 8)
}

// irregular returns a tree with unreadable folders, unsafe names, duplicates and loops.
func irregular(seed int) *distant {
	return &distant{
		delay: func(dir string) time.Duration { return time.Duration(hashOf(seed, dir)%50) * time.Millisecond },
		entries: func(dir string) (names []string, _ error) {
			dir = strings.ReplaceAll(dir, "loop/", "")
			for _, name := range []string{"a", "a/", "a/", "a-/", "a0/", "b/", "b.", "../", "loop/"} {
				if hashOf(seed, name+dir)%8 < 6-2*strings.Count(dir, "/") {
					names = append(names, name)
				}
			}
			codes := []errcode.Code{errcode.ListDenied, errcode.ListDenied, errcode.SourceMissing, errcode.SourceMissing, errcode.Reset}
			if i := hashOf(seed+1, dir) % 60; i < len(codes) {
				return names, errcode.Errorf(codes[i], "failed")
			}
			return append(names, fmt.Sprint("f", len(dir))), nil
		},
	}
}

func TestReadingAheadDoesNotChangeTheListing(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		seed := rapid.Int().Draw(t, "seed")
		concurrency := rapid.IntRange(2, 12).Draw(t, "concurrency")
		path := rapid.StringMatching(`([ab][-0]?/){0,2}`)
		skipped := path.Draw(t, "skipped")
		calls := 0 // the race detector reports concurrent calls
		opts := backend.ListOptions{
			Recursive: true,
			Folders:   rapid.Bool().Draw(t, "folders"),
			After:     path.Draw(t, "after"),
			Skip: func(path string) bool {
				calls++
				return path == skipped
			},
		}
		rapid.SyncTest(t, func(t *rapid.T) {
			plain := irregular(seed)
			want := lines(plain.tree(0).List(t.Context(), opts))
			s := irregular(seed)
			if got := lines(s.tree(concurrency).List(t.Context(), opts)); !slices.Equal(got, want) {
				t.Fatalf("got %q, want %q", got, want)
			}
			if s.peak > concurrency || plain.peak > 1 || s.busy > 0 {
				t.Fatalf("%d and %d reads at a time, %d are left", s.peak, plain.peak, s.busy)
			}
			for _, dir := range s.reads {
				if !slices.Contains(plain.reads, dir) && !slices.Contains(want, "!net.reset") {
					t.Fatalf("%q was read", dir)
				}
			}
		})
	})
}

func TestRoundTripsOfAListing(t *testing.T) {
	speedtest.Slow(t)
	const concurrency = 16
	for name, tc := range map[string]struct {
		server         *distant
		folders, files int
	}{
		"wide":                     {regular(1, 2000), 2001, 2001},
		"bushy":                    {regular(1, 3, 3, 3, 3, 3, 3), 1093, 1093},
		"chains":                   {regular(1, 64, 1, 1, 1, 1, 1, 1, 1), 513, 513},
		"folders with many files":  {regular(100, 6, 6, 6), 259, 25900},
		"sorted in temporary file": {regular(0, 9000), 9001, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				got := lines(tc.server.tree(concurrency).List(t.Context(), recursive))
				if len(got) != tc.files || !slices.IsSorted(got) || len(tc.server.reads) != tc.folders || tc.server.peak != concurrency {
					t.Errorf("%d files in %d reads, %d at a time", len(got), len(tc.server.reads), tc.server.peak)
				}
				if trips := int(time.Since(began) / roundTrip); trips > tc.folders/concurrency+10 {
					t.Errorf("%d round trips", trips)
				}
			})
		})
	}
}

// Each folder has the same entries as its parent, as in a store that is divided by hash, and is checked for
// being a loop.
func TestRoundTripsOfARepetitiveTree(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &distant{entries: func(dir string) ([]string, error) {
			switch level := strings.Count(dir, "/"); {
			case level < 4:
				return numbered("%d/", 5), nil
			case level == 4:
				return []string{"file"}, nil
			}
			return nil, errcode.Errorf(errcode.SourceMissing, "no such folder")
		}}
		began := time.Now()
		got := lines(s.tree(16).List(t.Context(), recursive))
		if trips := int(time.Since(began) / roundTrip); len(got) != 625 || len(s.reads) != 781+155 || trips > len(s.reads)/16+10 {
			t.Errorf("%d files after %d reads and %d round trips", len(got), len(s.reads), trips)
		}
	})
}

func TestCallerLowersTheConcurrency(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for limit, want := range map[int]int{1: 1, 3: 3, 64: 8} {
			s := regular(1, 20)
			lines(s.tree(8).List(t.Context(), backend.ListOptions{Recursive: true, Concurrency: limit}))
			if s.peak != want {
				t.Errorf("limit %d: %d reads at a time", limit, s.peak)
			}
		}
	})
}

func TestReadingAheadOfASlowFolderIsBounded(t *testing.T) {
	const concurrency = 8
	for _, files := range []int{0, 200, 2000} {
		synctest.Test(t, func(t *testing.T) {
			s := regular(files, 1000)
			s.delay = func(dir string) time.Duration {
				if dir == "d0/" {
					return time.Hour
				}
				return roundTrip
			}
			for range s.tree(concurrency).List(t.Context(), backend.ListOptions{Recursive: true, Folders: true, After: "d0/"}) {
				break
			}
			least := folderOverhead + min(files*itemOverhead, minSortMemory)
			if begun, _ := s.load(); begun > nearMemory/least+2*concurrency+2 {
				t.Errorf("%d folders of %d files were read", begun, files)
			}
		})
	}
}

// Each level of the first branch is slow, so that the later branches fill the memory again and again.
func TestFarResultsMakeRoomForNearOnes(t *testing.T) {
	const levels, wide = 8, 18
	synctest.Test(t, func(t *testing.T) {
		long := strings.Repeat("x", 120<<10)
		s := &distant{
			entries: func(dir string) ([]string, error) {
				if strings.Contains(dir, "z") {
					return nil, nil
				}
				if strings.Contains(dir, "d") {
					return []string{long, "z/"}, nil
				}
				names := numbered(fmt.Sprint("d", len(dir), "-%d/"), wide)
				if len(dir) < 2*levels {
					names = append(names, "a/")
				}
				return names, nil
			},
			delay: func(dir string) time.Duration {
				if strings.HasSuffix(dir, "a/") {
					return time.Minute
				}
				return roundTrip
			},
		}
		began := time.Now()
		got := lines(s.tree(8).List(t.Context(), recursive))
		if len(got) != (levels+1)*wide || !slices.IsSorted(got) {
			t.Errorf("%d files", len(got))
		}
		folders := (levels + 1) * (2*wide + 1)
		if len(s.reads) == folders || len(s.reads) > 2*folders {
			t.Errorf("%d reads of %d folders", len(s.reads), folders)
		}
		if trips := int((time.Since(began) - levels*time.Minute) / roundTrip); trips > folders/8 {
			t.Errorf("%d round trips", trips)
		}
	})
}

func TestHugeFolderWaitsForItsTurn(t *testing.T) {
	speedtest.Slow(t)
	synctest.Test(t, func(t *testing.T) {
		huge := numbered("%03d"+strings.Repeat("x", minSortMemory/2), 2*maxAheadRuns+2)
		s := &distant{
			entries: func(dir string) ([]string, error) {
				return map[string][]string{"": {"a/", "b/"}, "a/": huge, "b/": huge}[dir], nil
			},
			delay: func(dir string) time.Duration { return map[string]time.Duration{"a/": time.Second}[dir] },
		}
		got := lines(s.tree(4).List(t.Context(), recursive))
		slices.Sort(s.reads)
		if len(got) != 2*len(huge) || !slices.Equal(s.reads, []string{"", "a/", "b/", "b/"}) {
			t.Errorf("%d files from the reads %q", len(got), s.reads)
		}
	})
}

func TestServerThatRefusesManyRequestsIsListedCompletely(t *testing.T) {
	for _, refusal := range []*errcode.Error{
		{Code: errcode.StatusRetry, RetryAfter: time.Second},
		{Code: errcode.Reset},
		{Code: errcode.ListDenied},
		{Code: errcode.Login},
		{Code: errcode.SourceMissing},
	} {
		for _, accepted := range []int{1, 2, 5} {
			synctest.Test(t, func(t *testing.T) {
				s := regular(1, 20, 10)
				s.refusal = refusal
				s.accepted = accepted
				expect(t, s.tree(32).List(gated(t), recursive), lines(regular(1, 20, 10).tree(0).List(t.Context(), recursive))...)
				if s.refused > 100 {
					t.Errorf("%s beyond %d requests: %d were refused", refusal.Code, accepted, s.refused)
				}
			})
		}
	}
}

// The folder b is missing when it is read ahead, and is back in its turn.
func TestEarlyAbsenceIsNoEvidence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		back := time.Now().Add(time.Minute)
		s := &distant{entries: func(dir string) ([]string, error) {
			switch {
			case dir == "":
				return []string{"a/", "b/"}, nil
			case dir == "b/" && time.Now().Before(back):
				return nil, errcode.Errorf(errcode.SourceMissing, "no such folder")
			}
			return []string{"f"}, nil
		}}
		var got []string
		for entry := range s.tree(4).List(t.Context(), recursive) {
			got = append(got, entry.Path)
			time.Sleep(time.Hour)
		}
		if !slices.Equal(got, []string{"a/f", "b/f"}) {
			t.Errorf("got %q", got)
		}
	})
}

// The bubble fails the test if a goroutine is left.
func TestPausedOrStoppedListingHoldsNoConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := regular(1, 10, 10, 10)
		seen := 0
		for range s.tree(8).List(t.Context(), recursive) {
			seen++
			if seen == 30 {
				break
			}
			time.Sleep(2 * roundTrip)
			if _, busy := s.load(); busy > 0 {
				t.Fatalf("%d reads wait for the consumer", busy)
			}
		}
		if _, busy := s.load(); busy > 0 {
			t.Errorf("%d reads outlast the listing", busy)
		}
	})
}

func TestEndlessTreeEndsWithReadingAhead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := regular(1, slices.Repeat([]int{2}, 2*maxDepth)...)
		got := lines(s.tree(8).List(t.Context(), recursive))
		if got[len(got)-1] != "!list.failed" || len(s.reads) > 3*maxDepth {
			t.Errorf("%d reads, and the last line is %.50q", len(s.reads), got[len(got)-1])
		}
	})
}

func TestPanicOfAReadReachesTheConsumer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &distant{entries: func(dir string) ([]string, error) {
			if dir == "d3/" {
				panic("broken")
			}
			return regular(1, 10).entries(dir)
		}}
		ctx := panics.WithSupervisor(t.Context(), func(*panics.Error) {})
		err := panics.Call(ctx, func() error {
			lines(s.tree(4).List(ctx, recursive))
			return nil
		})
		if panics.From(err) == nil || s.busy > 0 {
			t.Errorf("the listing ended with %v and %d reads", err, s.busy)
		}
	})
}

func TestServerWithAFixedLimitIsTriedRarely(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := regular(0, 3000)
		s.refusal = errcode.Errorf(errcode.StatusRetry, "too many connections")
		s.accepted = 1
		expect(t, s.tree(3).List(gated(t), recursive))
		if s.refused > 10 {
			t.Errorf("%d requests were refused", s.refused)
		}
	})
}

// The server allows as many requests in a period as one connection can make, and does not say when to retry.
func TestServerWithARateLimitIsListedCompletely(t *testing.T) {
	for _, period := range []time.Duration{time.Second, time.Minute} {
		synctest.Test(t, func(t *testing.T) {
			allowed := int(period / roundTrip)
			s := regular(1, 2*allowed)
			entries := s.entries
			began := time.Now()
			var mu sync.Mutex
			requests := map[time.Duration]int{}
			s.entries = func(dir string) ([]string, error) {
				mu.Lock()
				defer mu.Unlock()
				current := time.Since(began).Truncate(period)
				requests[current]++
				if requests[current] > allowed {
					return nil, errcode.Errorf(errcode.StatusRetry, "too many requests")
				}
				return entries(dir)
			}
			got := lines(s.tree(32).List(t.Context(), recursive))
			if want := lines(regular(1, 2*allowed).tree(1).List(t.Context(), recursive)); !slices.Equal(got, want) {
				t.Errorf("%d of %d lines, the last is %q", len(got), len(want), got[len(got)-1])
			}
		})
	}
}
