package hedge

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"godwit/internal/hostgate"
	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/storage/backend/webtest"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/hostlimit"
)

const (
	ranges    = 8
	rangeSize = 1 << 20
	fast      = 1 << 20
	latency   = 50 * time.Millisecond
)

var file = webtest.Content{Seed: 1, Generation: 1, Size: ranges * rangeSize}

// answer is how a server treats one request. Its body stalls if rate is 0.
type answer struct {
	rate                            int64
	delay                           time.Duration
	refuses, breaks, changed, shift bool
	weak                            bool
}

// servers simulates the hosts of a download. Their URLs are just names.
type servers struct {
	gates *hostgate.Gates
	// answer is called with the host and the number of the request to it, starting at 1.
	answer func(host string, n int) answer

	mu       sync.Mutex
	requests map[string]int
	sent     int64
}

func (s *servers) Open(ctx context.Context, req backend.Request) (*backend.Response, error) {
	ctx = s.gates.Context(ctx, hostgate.Call{Host: hostlimit.Key(req.URL)})
	pass, err := hostgate.Enter(ctx, hostgate.Request{})
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	s.requests[req.URL]++
	a := s.answer(req.URL, s.requests[req.URL])
	s.mu.Unlock()
	if err := retry.Sleep(ctx, latency+a.delay); err != nil || a.refuses {
		pass.Leave()
		return nil, errcode.Errorf(errcode.Status, "no response")
	}
	version := file
	from := req.Offset
	if a.changed { // without a new ETag
		version.Generation++
	}
	if a.shift {
		from = 0
	}
	ctx, cancel := context.WithCancel(ctx)
	resp := &http.Response{StatusCode: http.StatusPartialContent}
	resp.Body = &pacedBody{Reader: io.LimitReader(version.Reader(from), req.Length), ctx: ctx, cancel: cancel, answer: a, servers: s}
	pass.Respond(ctx, resp, 0)
	tag := `"1"`
	if a.weak {
		tag = "W/" + tag
	}
	return &backend.Response{Validator: content.Validator{ETag: tag}, Size: file.Size, Offset: req.Offset, Length: req.Length, Ranges: true, Body: resp.Body, Pass: pass}, nil
}

type pacedBody struct {
	io.Reader
	answer
	ctx     context.Context
	cancel  context.CancelFunc
	servers *servers
	read    int
}

func (b *pacedBody) Read(p []byte) (int, error) {
	const chunk = 4 << 10
	if b.breaks {
		return 0, errcode.Errorf(errcode.Reset, "connection lost")
	}
	delay := time.Millisecond // the first chunk arrives with the header
	if b.read > 0 {
		delay = time.Minute
		if b.rate > 0 {
			delay = chunk * time.Second / time.Duration(b.rate)
		}
	}
	if err := retry.Sleep(b.ctx, delay); err != nil {
		return 0, err
	}
	if b.read > 0 && b.rate == 0 {
		return 0, errcode.Errorf(errcode.Stall, "stalled")
	}
	n, err := b.Reader.Read(p[:min(len(p), chunk)])
	b.read += n
	b.servers.mu.Lock()
	defer b.servers.mu.Unlock()
	b.servers.sent += int64(n)
	return n, err
}

func (b *pacedBody) Close() error {
	b.cancel()
	return nil
}

func newSource(answer func(host string, n int) answer) (*Source, *servers) {
	s := &servers{gates: hostgate.New(), answer: answer, requests: map[string]int{}}
	return &Source{Opener: s}, s
}

// download reads all ranges of the file from host "a" at once, and checks the result. It requests a range again if its
// response breaks.
func download(t *testing.T, source *Source, s *servers) (took time.Duration) {
	t.Helper()
	began := time.Now()
	got := make([]byte, file.Size)
	hasMirrors := len(source.mirrors) > 0
	var all sync.WaitGroup
	for at := int64(0); at < file.Size; at += rangeSize {
		all.Go(func() {
			for range 3 {
				resp, err := source.Open(t.Context(), backend.Request{URL: "a", Offset: at, Length: rangeSize, Size: file.Size, HasChecksum: hasMirrors})
				if err != nil {
					t.Errorf("range at %d: %v", at, err)
					return
				}
				_, err = io.ReadFull(resp.Body, got[at:at+rangeSize])
				_ = resp.Body.Close()
				if err == nil {
					return
				}
			}
		})
		synctest.Wait() // keeps the requests in order
	}
	all.Wait()
	took = time.Since(began)
	if err := file.Verify(bytes.NewReader(got)); err != nil {
		t.Error(err)
	}
	synctest.Wait()
	if n := s.gates.InUse(); n > 0 {
		t.Errorf("%d connections are still in use", n)
	}
	return took
}

// third returns a server whose third response is slow, and which answers trials as given.
func third(slow, trial answer) func(string, int) answer {
	return func(_ string, n int) answer {
		switch {
		case n == 3:
			return slow
		case n > ranges:
			return trial
		}
		return answer{rate: fast}
	}
}

func TestSlowResponseIsReplaced(t *testing.T) {
	for name, rate := range map[string]int64{"10 times slower": fast / 10, "1000 times slower": fast / 1000, "stalls": 0} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				source, s := newSource(third(answer{rate: rate}, answer{rate: fast}))
				took := download(t, source, s)
				if took > 2*time.Second || s.requests["a"] != ranges+1 || s.sent > file.Size*101/100 {
					t.Errorf("took %v, %d requests and %d bytes", took, s.requests["a"], s.sent)
				}
				if totals := s.gates.Repeats(); totals.Slow.Load() != 1 || totals.Bytes.Load() < overlap {
					t.Errorf("counted %d trials and %d bytes", totals.Slow.Load(), totals.Bytes.Load())
				}
			})
		})
	}
}

func TestSlowResponseStays(t *testing.T) {
	slow := answer{rate: fast / 20}
	for name, tt := range map[string]struct {
		answer     func(string, int) answer
		prepare    func(*Source, *servers)
		mostTrials int
	}{
		"all are slow":         {answer: func(string, int) answer { return slow }},
		"half as fast":         {answer: third(answer{rate: fast / 2}, answer{rate: fast})},
		"weak validator":       {answer: third(answer{rate: fast / 20, weak: true}, answer{rate: fast})},
		"one-time URL":         {answer: third(slow, answer{refuses: true}), mostTrials: 1},
		"the file has changed": {answer: third(slow, answer{rate: fast, changed: true}), mostTrials: 1},
		"wrong range":          {answer: third(slow, answer{rate: fast, shift: true}), mostTrials: 1},
		"the trial breaks":     {answer: third(slow, answer{breaks: true}), mostTrials: 1},
		"the trial is slow":    {answer: third(slow, slow), mostTrials: 4},
		"the trial hangs":      {answer: third(slow, answer{delay: time.Hour}), mostTrials: 5},
		"no room": {answer: third(slow, answer{rate: fast}), prepare: func(source *Source, _ *servers) {
			source.HasRoom = func(int) bool { return false }
		}},
		"rate limit": {answer: third(slow, answer{rate: fast}), prepare: func(_ *Source, s *servers) {
			s.gates.SetShare("a", hostgate.Share{Connections: 32, RequestRate: 1000})
		}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				source, s := newSource(tt.answer)
				if tt.prepare != nil {
					tt.prepare(source, s)
				}
				download(t, source, s)
				trials := s.requests["a"] - ranges
				if trials > tt.mostTrials || trials < min(tt.mostTrials, 1) || s.sent > file.Size*103/100+1<<20 {
					t.Errorf("%d trials and %d bytes, want at most %d trials", trials, s.sent, tt.mostTrials)
				}
			})
		})
	}
}

func TestMirrorsShareADownload(t *testing.T) {
	for name, tt := range map[string]struct {
		odd    string
		answer answer
		within time.Duration
	}{
		"all alike":         {"b", answer{rate: fast}, 1100 * time.Millisecond},
		"the first is slow": {"a", answer{rate: fast / 20}, 2 * time.Second},
		"a mirror is slow":  {"b", answer{rate: fast / 20}, 2 * time.Second},
		"a mirror stalls":   {"b", answer{}, 2 * time.Second},
		"a mirror refuses":  {"b", answer{refuses: true}, 1200 * time.Millisecond},
		"a mirror breaks":   {"b", answer{breaks: true}, 1200 * time.Millisecond},
		"a mirror is dead":  {"b", answer{delay: time.Hour}, 3200 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				source, s := newSource(func(host string, _ int) answer {
					if host == tt.odd {
						return tt.answer
					}
					return answer{rate: fast}
				})
				source.UseMirrors([]string{"a", "b", "c"})
				if took := download(t, source, s); took > tt.within || s.requests[tt.odd] != 3 || s.requests["c"] < 2 {
					t.Errorf("took %v with the requests %v", took, s.requests)
				}
			})
		})
	}
}

func TestFailedMirrorIsTriedAgain(t *testing.T) {
	for name, tt := range map[string]struct {
		// failures is how many requests the mirror refuses. It gets from least to most requests.
		failures, least, most int
	}{
		"busy for a moment": {1, 20, 40},
		"always refuses":    {1000, 2, 6},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				source, s := newSource(func(host string, n int) answer {
					return answer{rate: fast, refuses: host == "b" && n <= tt.failures}
				})
				source.UseMirrors([]string{"a", "b"})
				for range 10 {
					download(t, source, s)
				}
				if n := s.requests["b"]; n < tt.least || n > tt.most {
					t.Errorf("the requests are %v", s.requests)
				}
			})
		})
	}
}

func TestOnlyPreferredMirrorsAreUsed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source, s := newSource(func(string, int) answer { return answer{rate: fast} })
		source.UseMirrors([]string{"a", "b", "c", "d", "e", "f", "g"})
		download(t, source, s)
		if len(s.requests) != maxSources || s.requests["a"] != 2 || s.requests["e"] != 1 {
			t.Errorf("the requests are %v", s.requests)
		}
	})
}
