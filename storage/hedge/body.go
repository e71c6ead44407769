package hedge

import (
	"context"
	"io"
	"sync"
	"time"

	"godwit/internal/hostgate"
	"godwit/internal/panics"
	"godwit/storage/backend"
)

const (
	// A rate is measured over at least minWindow of time spent in Read.
	minWindow     = 200 * time.Millisecond
	checkInterval = 50 * time.Millisecond
	// slowFactor is how many times a slow body's rate fits into the usual one. A rate that grows by more than
	// slowStartGrowth from one window to the next is not judged yet.
	slowFactor      = 3
	slowStartGrowth = 1.5
	// minBodies is how many bodies must have been measured to know the usual rate, unless there is a faster mirror.
	minBodies = 3
	// overlap is how many bytes a trial fetches again, to check that it continues the old response.
	overlap = 256
)

// body is a response body that is replaced if a new request for the rest is far faster.
type body struct {
	ctx    context.Context
	source *Source
	// request asks for the same version, but lacks the range.
	request backend.Request

	mu      sync.Mutex // guards the fields below
	current io.ReadCloser
	pass    *hostgate.Pass
	// replacements counts how often current has changed. ahead holds unread bytes that it brought during its trial.
	replacements int
	ahead        []byte
	// at is the offset of the next byte to read, and recent ends with the bytes before it.
	start, at, end int64
	recent         [overlap]byte
	closed         bool

	timer   *time.Timer
	checked time.Time
	// reading is since when the read in progress is not counted in waited, or zero.
	reading time.Time
	// waited and got describe the current window. rate is that of the previous one, or negative if there was none.
	waited time.Duration
	got    int64
	rate   float64

	// stopTrial cancels the latest trial's request, and is nil if there was none. No trial starts before nextTrial, or
	// while noTrial is set, which is during a trial and after one was refused.
	stopTrial context.CancelFunc
	noTrial   bool
	nextTrial time.Time
	losses    int
}

func newBody(ctx context.Context, s *Source, req backend.Request, resp *backend.Response) *body {
	req.Whole = false
	req.Size = resp.Size
	req.Validator = resp.Validator
	b := &body{
		ctx:     ctx,
		source:  s,
		request: req,
		current: resp.Body,
		pass:    resp.Pass,
		start:   resp.Offset,
		at:      resp.Offset,
		end:     resp.Offset + resp.Length,
		checked: time.Now(),
		rate:    -1,
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.timer = time.AfterFunc(minWindow, panics.Guard(ctx, b.check))
	return b
}

// Read implements io.Reader.
func (b *body) Read(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for len(b.ahead) == 0 {
		before := b.replacements
		n, err := b.readCurrent(p)
		if b.replacements == before { // otherwise the new response has these bytes too
			b.got += int64(n)
			b.advance(p[:n])
			return n, err
		}
	}
	n := copy(p, b.ahead)
	b.ahead = b.ahead[n:]
	b.advance(p[:n])
	return n, nil
}

// readCurrent reads without holding the lock.
func (b *body) readCurrent(p []byte) (int, error) {
	current := b.current
	b.reading = time.Now()
	b.mu.Unlock()
	defer func() {
		b.mu.Lock()
		b.waited += time.Since(b.reading)
		b.reading = time.Time{}
	}()
	return current.Read(p)
}

func (b *body) advance(p []byte) {
	b.at += int64(len(p))
	p = p[max(len(p)-overlap, 0):]
	kept := copy(b.recent[:], b.recent[len(p):])
	copy(b.recent[kept:], p)
}

// Close implements io.Closer.
func (b *body) Close() error {
	b.mu.Lock()
	b.timer.Stop()
	// A short body is mostly latency, so this is a lower bound for its connection's rate.
	if took := b.waited + b.pass.Latency(); !b.closed && b.rate < 0 && b.got > 0 && took > 0 {
		b.pass.RecordRate(float64(b.got)/took.Seconds(), b.got)
	}
	if b.stopTrial != nil {
		defer b.stopTrial()
	}
	b.closed = true
	current := b.current
	b.mu.Unlock()
	return current.Close()
}

// check ends the current window if it is long enough, and starts a trial if the body is slow.
func (b *body) check() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.closed || b.at >= b.end || b.ctx.Err() != nil {
		return
	}
	b.timer.Reset(checkInterval)
	now := time.Now()
	if !b.reading.IsZero() {
		b.waited += now.Sub(b.reading)
		b.reading = now
	}
	if now.Sub(b.checked) > 2*minWindow { // this process was suspended, which says nothing about the server
		b.startWindow(-1)
	}
	b.checked = now
	if b.waited < minWindow {
		return
	}
	host := b.source.fastest(b.pass)
	usual := host.Usual()
	if b.waited < usual.Latency*3/2 {
		return
	}
	rate := float64(b.got) / b.waited.Seconds()
	hasPeers := usual.Bodies >= minBodies || host != b.pass
	isSlow := hasPeers && slowFactor*rate < usual.Rate && rate <= slowStartGrowth*b.rate
	b.pass.RecordRate(rate, b.got)
	b.startWindow(rate)
	left := float64(b.end - b.at)
	savesTime := left/rate > left/usual.Rate+(3*usual.Latency+minWindow).Seconds()
	if isSlow && savesTime && b.mayTry(now) && host.ReserveTrial(b.ctx) {
		b.startTrial(host, trialTime+trialTrips*usual.Latency)
	}
}

func (b *body) startWindow(previousRate float64) {
	b.rate = previousRate
	b.waited = 0
	b.got = 0
}

func (b *body) mayTry(now time.Time) bool {
	s := b.source
	hasRoom := s.HasRoom == nil || s.HasRoom(int(s.trials.Load())+1)
	return hasRoom && !b.noTrial && !now.Before(b.nextTrial)
}
