package hostgate

import (
	"context"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"godwit/internal/congestion"
	"godwit/internal/retry"
	"godwit/transfer/hostlimit"
)

// reply is how a server treats one request.
type reply struct {
	after time.Duration
	fails bool
	// isFallback marks a response that is used only if the original request fails.
	isFallback bool
}

// racer sends reads that are repeated if they are late.
type racer struct {
	*Gates
	t    *testing.T
	call Call
}

func newRacer(t *testing.T) *racer {
	return &racer{Gates: New(), t: t, call: Call{Host: "example.com"}}
}

// read sends a request whose attempts get the given replies, of which the last applies to all further ones. It returns
// the index of the winner, or -1, and the number of attempts.
func (r *racer) read(replies ...reply) (winner, sent int) {
	var attempts atomic.Int32
	send := func(ctx context.Context, p *Pass) (int, bool) {
		defer p.Leave()
		i := int(attempts.Add(1)) - 1
		reply := replies[min(i, len(replies)-1)]
		if retry.Sleep(ctx, reply.after) != nil || reply.fails {
			return -1, false
		}
		p.Report(hostlimit.Served)
		return i, true
	}
	ctx := r.Context(r.t.Context(), r.call)
	first, err := Enter(ctx, Request{})
	if err != nil {
		r.t.Fatal(err)
	}
	own, abort := context.WithCancelCause(ctx)
	defer abort(nil)
	var race *Race[int]
	if first.MayRepeat() {
		isFallback := func(i int) bool { return replies[min(i, len(replies)-1)].isFallback }
		race = StartRace(ctx, first, Repeater[int]{Abort: abort, IsFallback: isFallback, Discard: func(int) {}, Send: func(ctx context.Context) (int, bool) {
			p, err := Enter(ctx, Request{})
			if err != nil {
				return -1, false
			}
			return send(ctx, p)
		}})
	}
	winner, ok := send(own, first)
	if faster, won := race.Finish(ok); won {
		winner = faster
	}
	return winner, int(attempts.Load())
}

func (r *racer) warmUp(requests int, latency time.Duration) {
	for range requests {
		r.read(reply{after: latency})
	}
}

func TestLateRequestIsRepeated(t *testing.T) {
	const ms = time.Millisecond
	for name, tt := range map[string]struct {
		replies      []reply
		winner, sent int
		took         time.Duration
	}{
		"in time":                       {[]reply{{after: 900 * ms}}, 0, 1, 900 * ms},
		"fails in time":                 {[]reply{{after: 900 * ms, fails: true}}, -1, 1, 900 * ms},
		"hangs once":                    {[]reply{{after: time.Hour}, {after: 50 * ms}}, 1, 2, 1050 * ms},
		"hangs twice":                   {[]reply{{after: time.Hour}, {after: time.Hour}, {after: 50 * ms}}, 2, 3, 2050 * ms},
		"always late":                   {[]reply{{after: time.Minute}}, 0, 3, time.Minute},
		"the repeat fails":              {[]reply{{after: 1500 * ms}, {fails: true}}, 0, 2, 1500 * ms},
		"the fallback is not needed":    {[]reply{{after: 1500 * ms}, {isFallback: true}}, 0, 2, 1500 * ms},
		"the fallback is needed":        {[]reply{{after: 1500 * ms, fails: true}, {isFallback: true}}, 1, 2, 1500 * ms},
		"the repeat used up the ticket": {[]reply{{after: 1100 * ms, fails: true}, {after: 500 * ms}}, 1, 2, 1500 * ms},
	} {
		t.Run(name, inBubble(func(t *testing.T) {
			r := newRacer(t)
			r.warmUp(40, 50*ms)
			began := time.Now()
			winner, sent := r.read(tt.replies...)
			if took := time.Since(began); winner != tt.winner || sent != tt.sent || took != tt.took {
				t.Errorf("attempt %d of %d won after %v, want %d of %d after %v", winner, sent, took, tt.winner, tt.sent, tt.took)
			}
			if late := r.Repeats().Late.Load(); late != int64(sent-1) || r.InUse() != 0 {
				t.Errorf("%d repeats were counted, and %d connections are in use", late, r.InUse())
			}
		}))
	}
}

func TestLateRequestIsNotRepeated(t *testing.T) {
	usual := func(change func(*racer)) func(*racer) {
		return func(r *racer) {
			r.warmUp(40, 50*time.Millisecond)
			change(r)
		}
	}
	for name, prepare := range map[string]func(*racer){
		"unknown host":     func(r *racer) { r.warmUp(minAnswers-1, time.Millisecond) },
		"slow host":        func(r *racer) { r.warmUp(40, 3*time.Second) },
		"write":            usual(func(r *racer) { r.call.Writes = true }),
		"limited job":      usual(func(r *racer) { r.call.NoRepeats = true }),
		"other login":      usual(func(r *racer) { r.call.Login.Account = "other" }),
		"rate limit":       usual(func(r *racer) { r.SetShare(r.call.Host, Share{Connections: 8, RequestRate: 100}) }),
		"connection limit": usual(func(r *racer) { r.SetShare(r.call.Host, Share{Connections: 1, Stated: true}) }),
		"refusal": usual(func(r *racer) {
			ctx := r.Context(r.t.Context(), r.call)
			p, _ := Enter(ctx, Request{})
			p.Respond(ctx, &http.Response{StatusCode: http.StatusTooManyRequests, Body: http.NoBody}, 0)
		}),
		"full link": usual(func(r *racer) { r.congest() }),
		"link that was full a moment ago": usual(func(r *racer) {
			r.congest()
			w := &r.gates[r.call.Host].window
			for range 10 {
				time.Sleep(250 * time.Millisecond)
				w.Update(time.Now(), congestion.Sample{Bytes: 1e6, Losses: 500}, congestion.Load{})
			}
			time.Sleep(5 * time.Second)
			w.Update(time.Now(), congestion.Sample{}, congestion.Load{})
			if w.Congested() {
				r.t.Error("the window is still congested")
			}
		}),
	} {
		t.Run(name, inBubble(func(t *testing.T) {
			r := newRacer(t)
			prepare(r)
			if _, sent := r.read(reply{after: 2 * time.Second}); sent != 1 {
				t.Errorf("the request was sent %d times", sent)
			}
		}))
	}
}

// congest makes the host's window see packet loss, and keeps later samples from replacing that.
func (r *racer) congest() {
	r.EnableWindow()
	r.window.nextSample = time.Now().Add(time.Hour)
	r.gates[r.call.Host].window.Update(time.Now(), congestion.Sample{Bytes: 1e6, Losses: 500}, congestion.Load{})
}

func TestConnectionKnowsWhetherItsLinkIsFull(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRacer(t)
		ctx := r.Context(t.Context(), r.call)
		p, _ := Enter(ctx, Request{})
		c, _ := p.AwaitConn(ctx, nil)
		p.Leave()
		before := c.LinkIsFull()
		r.congest()
		if after := c.LinkIsFull(); before || !after {
			t.Errorf("the link is full: %t before losses, %t after them", before, after)
		}
	})
}

func TestRepeatsHaveABudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRacer(t)
		r.warmUp(110, 50*time.Millisecond)
		var all sync.WaitGroup
		for range 20 {
			all.Go(func() { r.read(reply{after: time.Minute}) })
		}
		time.Sleep(59 * time.Second)
		if got := r.Repeats().Late.Load(); got != 6 {
			t.Errorf("%d requests were repeated after 110 responses, want 1 plus 5%%", got)
		}
		all.Wait()
	})
}
