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
		"no route":        {offline, 12 * time.Minute, 5, 0, usual, 14 * time.Minute, transfer.PhaseCompleted, 100 * files},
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

func TestHostWithoutARoute(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		listed bool
		// beside is the number of downloads that other hosts serve meanwhile.
		beside int
		want   transfer.Phase
	}{
		"in a list":         {true, 5, transfer.PhaseFailed},
		"lost network":      {true, 0, transfer.PhasePaused},
		"a single download": {false, 5, transfer.PhasePaused},
	} {
		t.Run(name, func(t *testing.T) {
			InBubble(t, 1, func(b *Bubble) {
				b.Source.Script = func(_ int, req backend.Request) actorstest.Answer {
					if strings.Contains(req.URL, "bad") {
						return actorstest.Answer{Err: errcode.Errorf(errcode.Offline, "no route")}
					}
					return actorstest.Answer{Delay: time.Second}
				}
				b.Config = func(c *actors.Config) { c.OnDemand = true }
				sys := b.Node()
				b.createAt(sys, "earlier", 5, request.DefaultRetries)
				Settle(2 * time.Second)
				b.Create(sys, b.Spec("a", func(s *request.Spec) {
					s.Source.Place = place.Of("https://bad.example/a")
					s.Retries = request.DefaultRetries
					s.Listed = tc.listed
				}), true)
				b.createAt(sys, "sound", tc.beside, request.DefaultRetries)
				Settle(6 * time.Minute)
				b.Want(sys, "a", tc.want)
			})
		})
	}
}
