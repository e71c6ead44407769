package fetch

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"godwit/actors/actorstest"
	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/transfer/content"
)

const (
	// firstWindow is how many bytes a new connection has in flight, and fullWindow is how many it
	// eventually has.
	firstWindow = 10 * 1460
	fullWindow  = 768 << 10
)

// distant is a source with a long round trip. A new connection needs one round trip before its
// request, and its rate rises with the bytes received, as in TCP slow start. A connection is reused
// if its response was read to the end; otherwise the bytes in flight are lost.
type distant struct {
	*actorstest.Source
	roundTrip time.Duration
	// rate is the total rate of all connections, in bytes per second. each, if not 0, is the limit for one of them.
	rate, each int64
	// largestWindow, if not 0, replaces fullWindow.
	largestWindow int64

	mu sync.Mutex // guards what follows
	// idle has the windows of reusable connections; opened counts all connections.
	idle   []int64
	opened int
	// free is when the link will have moved what was read so far.
	free time.Time
	lost int64
}

func (d *distant) Open(ctx context.Context, req backend.Request) (*backend.Response, error) {
	window, wait := d.connect()
	<-time.After(wait)
	resp, err := d.Source.Open(ctx, req)
	if err == nil {
		resp.Body = &distantBody{ReadCloser: resp.Body, source: d, window: window, left: resp.Length}
	}
	return resp, err
}

// connect returns the window of a connection, and the time until it delivers a response.
func (d *distant) connect() (window int64, wait time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if last := len(d.idle) - 1; last >= 0 {
		window = d.idle[last]
		d.idle = d.idle[:last]
		return window, d.roundTrip
	}
	d.opened++
	return firstWindow, 2 * d.roundTrip
}

// move returns how long the link needs for n more bytes.
func (d *distant) move(n int) time.Duration {
	d.mu.Lock()
	defer d.mu.Unlock()
	if now := time.Now(); d.free.Before(now) {
		d.free = now
	}
	d.free = d.free.Add(time.Duration(n) * time.Second / time.Duration(d.rate))
	return time.Until(d.free)
}

// distantBody is a response of a distant source. left is the amount not yet read.
type distantBody struct {
	io.ReadCloser
	source       *distant
	window, left int64
}

func (b *distantBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.left -= int64(n)
	own := b.source.roundTrip * time.Duration(n) / time.Duration(b.window)
	b.window = min(b.window+int64(n), cmp.Or(b.source.largestWindow, fullWindow))
	if each := b.source.each; each > 0 {
		b.window = min(b.window, int64(float64(each)*b.source.roundTrip.Seconds()))
	}
	<-time.After(max(own, b.source.move(n)))
	return n, err
}

func (b *distantBody) Close() error {
	b.source.mu.Lock()
	defer b.source.mu.Unlock()
	if b.left == 0 {
		b.source.idle = append(b.source.idle, b.window)
	} else {
		b.source.lost += min(b.window, b.left)
	}
	return b.ReadCloser.Close()
}

// TestDistantSource fetches from a source 40 ms away. Without slow start, the link would need 0.77
// s at the lower rate and 0.13 s at the higher; the first response takes 0.08 s.
func TestDistantSource(t *testing.T) {
	speedtest.Slow(t)
	tests := []struct {
		rate int64
		most time.Duration
	}{{88e6, 1060 * time.Millisecond}, {500e6, 600 * time.Millisecond}}
	for _, test := range tests {
		t.Run(fmt.Sprint(test.rate), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRigSize(t, 64<<20, false)
				r.cfg.Gen.Plan.PartSize = 512 << 10
				d := &distant{Source: r.source, roundTrip: 40 * time.Millisecond, rate: test.rate}
				r.cfg.Source = d
				began := time.Now()
				resp, err := r.run.Open(r.run.Context(), d, backend.Request{Length: content.UnknownSize})
				if err != nil {
					t.Fatal(err)
				}
				r.run.Keep(resp)
				r.fetch()
				if took := time.Since(began); took > test.most {
					t.Errorf("it took %v, want at most %v", took, test.most)
				}
				if d.opened != 16 {
					t.Errorf("%d connections, want 16", d.opened)
				}
				if d.lost > r.cfg.Gen.Plan.Size/50 {
					t.Errorf("%d bytes were sent for nothing", d.lost)
				}
				if err := r.stored(); err != nil {
					t.Fatal(err)
				}
			})
		})
	}
}

// TestFirstConnections counts the requests 40 ms after the first response. More requests are sent
// that early only if the response took long and its content arrives slowly.
func TestFirstConnections(t *testing.T) {
	tests := map[string]struct {
		delay time.Duration
		rate  int64
		want  int
	}{
		"distant":        {80 * time.Millisecond, 1e6, 4},
		"slow to answer": {80 * time.Millisecond, 200e6, 1},
		"near":           {time.Millisecond, 1e6, 1},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t, 256, false)
				r.source.Script = func(int, backend.Request) actorstest.Answer {
					return actorstest.Answer{Delay: test.delay, Rate: test.rate}
				}
				resp, err := r.run.Open(r.run.Context(), r.source, backend.Request{Length: content.UnknownSize})
				if err != nil {
					t.Fatal(err)
				}
				r.run.Keep(resp)
				go r.fetch()
				<-time.After(40 * time.Millisecond)
				synctest.Wait()
				if got := len(r.source.Requests()); got != test.want {
					t.Errorf("%d requests, want %d", got, test.want)
				}
				r.run.Stop()
				r.run.Wait()
			})
		})
	}
}

// TestSlowAnswersAreFew fetches from a source that is slow to respond. Each connection makes only
// one request.
func TestSlowAnswersAreFew(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRigSize(t, 64<<20, false)
		r.cfg.Gen.Plan.PartSize = 512 << 10
		r.source.Script = func(int, backend.Request) actorstest.Answer {
			return actorstest.Answer{Delay: 300 * time.Millisecond, Rate: 50e6}
		}
		resp, err := r.run.Open(r.run.Context(), r.source, backend.Request{Length: content.UnknownSize})
		if err != nil {
			t.Fatal(err)
		}
		r.run.Keep(resp)
		r.fetch()
		if _, most := r.source.Active(); most != 4 || len(r.source.Requests()) != most {
			t.Errorf("%d requests on %d connections, want 4 on 4", len(r.source.Requests()), most)
		}
	})
}
