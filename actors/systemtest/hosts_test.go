package systemtest

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// createAt starts n downloads from a host.
func (b *Bubble) createAt(sys *actors.System, host string, n, retries int) (ids []string) {
	for i := range n {
		id := fmt.Sprint(host, i)
		ids = append(ids, id)
		b.Create(sys, b.Spec(id, OneConnection, func(s *request.Spec) {
			s.Source.Place = place.Of("https://" + host + ".example/" + id)
			s.Retries = retries
		}), true)
	}
	return ids
}

func TestDownloadsFromAHostThatDoesNotRespond(t *testing.T) {
	t.Parallel()
	const (
		files  = 40
		usual  = request.DefaultRetries
		always = 24 * time.Hour
	)
	reset := actorstest.Answer{Err: errcode.Errorf(errcode.Reset, "lost")}
	timeout := actorstest.Answer{Err: errcode.Errorf(errcode.Timeout, "timed out"), Delay: 30 * time.Second}
	offline := actorstest.Answer{Err: errcode.Errorf(errcode.Offline, "no route")}
	unreachable := actorstest.Answer{Err: &errcode.Error{Code: errcode.Connect, Reason: errcode.NoRoute}}
	for name, tc := range map[string]struct {
		answer actorstest.Answer
		outage time.Duration
		// before and beside are the numbers of downloads from sound hosts.
		before, beside, retries int
		after                   time.Duration
		want                    transfer.Phase
		// requests is the limit for those that fail.
		requests int64
	}{
		"dead":            {reset, always, 5, 0, usual, 4 * time.Minute, transfer.PhaseFailed, 2 * files},
		"drops packets":   {timeout, always, 0, 5, usual, 5 * time.Minute, transfer.PhaseFailed, 3 * files},
		"the only host":   {reset, always, 0, 0, usual, 11 * time.Minute, transfer.PhaseFailed, 3 * files},
		"short outage":    {reset, 3 * time.Minute, 5, 0, usual, 4 * time.Minute, transfer.PhaseCompleted, 2 * files},
		"long, only host": {reset, 9 * time.Minute, 0, 0, usual, 10 * time.Minute, transfer.PhaseCompleted, 3 * files},
		"more retries":    {reset, 5 * time.Minute, 5, 0, 100, 11 * time.Minute, transfer.PhaseCompleted, 100 * files},
		"silent network":  {timeout, 5 * time.Minute, 5, 0, usual, 11 * time.Minute, transfer.PhaseCompleted, 100 * files},
		"unreachable":     {unreachable, always, 5, 0, usual, 4 * time.Minute, transfer.PhaseFailed, 2 * files},
		"no network":      {offline, 12 * time.Minute, 5, 0, usual, 14 * time.Minute, transfer.PhaseCompleted, 100 * files},
	} {
		t.Run(name, func(t *testing.T) {
			InBubble(t, 1, func(b *Bubble) {
				end := time.Now().Add(tc.outage)
				var requests atomic.Int64
				b.Source.Script = func(_ int, req backend.Request) actorstest.Answer {
					if !strings.Contains(req.URL, "bad") || time.Now().After(end) {
						return actorstest.Answer{Delay: time.Second}
					}
					requests.Add(1)
					return tc.answer
				}
				b.Config = func(c *actors.Config) { c.OnDemand = true }
				sys := b.Node()
				b.createAt(sys, "earlier", tc.before, usual)
				Settle(2 * time.Second)
				ids := b.createAt(sys, "bad", files, tc.retries)
				b.createAt(sys, "sound", tc.beside, usual)
				Settle(tc.after)
				for _, id := range ids {
					b.Want(sys, id, tc.want)
				}
				asked := requests.Load()
				if asked > tc.requests {
					b.Errorf("%d downloads sent %d requests in vain, want at most %d", files, asked, tc.requests)
				}
				if tc.want == transfer.PhaseFailed {
					Settle(10 * time.Second)
					b.Command(sys, ids[0], transfer.Retry{})
					Settle(time.Second)
					if requests.Load() == asked {
						b.Errorf("a later retry sent no request, want the host to be asked again")
					}
				}
			})
		})
	}
}

func TestLongRetryListWithoutARoute(t *testing.T) {
	t.Parallel()
	unreachable := &errcode.Error{Code: errcode.Connect, Reason: errcode.NoRoute}
	for name, tc := range map[string]struct {
		err    *errcode.Error
		listed bool
		// beside is the number of downloads that other hosts serve meanwhile.
		beside int
		want   transfer.Phase
	}{
		"one host":          {unreachable, true, 5, transfer.PhaseFailed},
		"lost uplink":       {unreachable, true, 0, transfer.PhaseQueued},
		"lost network":      {errcode.Errorf(errcode.Offline, "no route"), true, 0, transfer.PhasePaused},
		"a single download": {unreachable, false, 5, transfer.PhaseQueued},
	} {
		t.Run(name, func(t *testing.T) {
			InBubble(t, 1, func(b *Bubble) {
				b.Source.Script = func(_ int, req backend.Request) actorstest.Answer {
					if strings.Contains(req.URL, "bad") {
						return actorstest.Answer{Err: tc.err}
					}
					return actorstest.Answer{Delay: time.Second}
				}
				b.Config = func(c *actors.Config) { c.OnDemand = true }
				sys := b.Node()
				create := func(host string, n int) {
					for i := range n {
						b.Create(sys, b.Spec(fmt.Sprint(host, i), OneConnection, func(s *request.Spec) {
							s.Source.Place = place.Of(fmt.Sprint("https://", host, ".example/", i))
							s.Retries = request.DefaultRetries
							s.RetryFor = 24 * time.Hour
							s.Listed = tc.listed
						}), true)
					}
				}
				create("earlier", 5)
				Settle(2 * time.Second)
				create("bad", 1)
				create("sound", tc.beside)
				Settle(20 * time.Minute)
				b.Want(sys, "bad0", tc.want)
			})
		})
	}
}
