package fetch

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"godwit/actors/actorstest"
	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// fetchOpened fetches in parts of 2 MiB, beginning with a response for the whole file. It checks the stored content and
// returns the time since the first request.
func (r *rig) fetchOpened(t *testing.T) time.Duration {
	t.Helper()
	r.cfg.Gen.Plan.PartSize = 2 << 20
	began := time.Now()
	resp, err := r.run.Open(r.run.Context(), r.cfg.Source, backend.Request{Length: content.UnknownSize})
	if err != nil {
		t.Fatal(err)
	}
	r.run.Keep(resp)
	r.fetch()
	took := time.Since(began)
	if open, _ := r.source.Active(); open > 0 || r.panics != nil {
		t.Errorf("%d responses are still open; panic: %v", open, r.panics)
	}
	if err := r.stored(); err != nil {
		t.Fatal(err)
	}
	return took
}

// A source that may expire gets the longest possible requests, so it shows what the short ones save and cost.
func TestSmallDistantFileArrivesOnce(t *testing.T) {
	speedtest.Slow(t)
	for _, size := range []int64{10 << 20, 20 << 20} {
		for _, each := range []int64{0, 1e6, 5e6} {
			t.Run(fmt.Sprintf("%d MiB, %d B/s each", size>>20, each), func(t *testing.T) {
				measure := func(mayExpire bool) (took time.Duration, lost int64) {
					synctest.Test(t, func(t *testing.T) {
						r := newRigSize(t, size, false)
						d := &distant{Source: r.source, roundTrip: 100 * time.Millisecond, rate: 40e6, each: each, largestWindow: 3 << 20}
						r.cfg.Source = d
						r.cfg.MayExpire = mayExpire
						took = r.fetchOpened(t)
						lost = d.lost
					})
					return took, lost
				}
				took, lost := measure(false)
				long, lostByLong := measure(true)
				if lost > size/10 || took > long+long/20 {
					t.Errorf("%v and %d bytes lost; with long requests %v and %d", took, lost, long, lostByLong)
				}
			})
		}
	}
}

func isHandoff(req backend.Request) bool { return req.Offset == handoffAfter }

func TestHandoff(t *testing.T) {
	far := actorstest.Answer{Delay: 100 * time.Millisecond, Rate: 4e6}
	refused := actorstest.Answer{Delay: far.Delay, Err: errcode.Errorf(errcode.SourceMissing, "link was used")}
	tests := map[string]struct {
		change func(*Config)
		// first, handoff and others replace far as the answer to those requests.
		first, handoff, others *actorstest.Answer
		want                   int
	}{
		"distant":                {want: 1},
		"refused":                {handoff: &refused, want: 1},
		"never answered":         {handoff: &actorstest.Answer{Delay: time.Hour}, want: 1},
		"range ignored":          {handoff: &actorstest.Answer{Whole: true}, want: 1},
		"broken":                 {handoff: &actorstest.Answer{Cut: 100}, want: 1},
		"link that works once":   {handoff: &refused, others: &refused, want: 1},
		"first response breaks":  {first: &actorstest.Answer{Delay: far.Delay, Rate: far.Rate, Cut: 100 << 10}, want: 1},
		"first response is lost": {first: &actorstest.Answer{Delay: far.Delay, Rate: 1e5, Cut: 40 << 10}, want: 1},

		"near":                 {first: &actorstest.Answer{Delay: time.Millisecond, Rate: 1e6}},
		"fast":                 {first: &actorstest.Answer{Delay: far.Delay, Rate: 500e6}},
		"one connection":       {change: func(c *Config) { c.Connections = 1 }},
		"chosen connections":   {change: func(c *Config) { c.Connections = 4 }},
		"link that may expire": {change: func(c *Config) { c.MayExpire = true }},
		"file server":          {change: func(c *Config) { c.MayOpenOnce = true }},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRigSize(t, 5<<20, false)
				if test.change != nil {
					test.change(&r.cfg)
				}
				handoffs := 0
				r.source.Script = func(n int, req backend.Request) actorstest.Answer {
					answer := test.others
					if n == 1 {
						answer = test.first
					} else if isHandoff(req) {
						answer = test.handoff
						handoffs++
					}
					if answer == nil {
						return far
					}
					return *answer
				}
				if took := r.fetchOpened(t); took > 5*time.Second {
					t.Errorf("it took %v", took)
				}
				if handoffs != test.want {
					t.Errorf("%d requests for the rest of the first part, want %d", handoffs, test.want)
				}
			})
		})
	}
}
