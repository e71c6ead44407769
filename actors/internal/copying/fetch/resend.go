package fetch

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"godwit/internal/hostgate"
	"godwit/internal/outflow"
	"godwit/internal/panics"
	"godwit/internal/retry"
	"godwit/storage/backend"
)

const (
	// uploadCheckInterval is how often the request of a part is compared with those of earlier parts.
	uploadCheckInterval = 100 * time.Millisecond
	// A part is slow if it has taken the usual time and at least slowPartDelay, and its rest would take slowPartDelay
	// longer than two usual parts.
	slowPartDelay = time.Second
	// A part is late if it has taken latePartDelay longer than four usual parts, however much of it was sent.
	latePartDelay = 5 * time.Second
	// An upload may resend freeResends parts and waste the bytes of one. Beyond that, it may resend resentPercent of its
	// parts and waste wastedPercent of its bytes.
	freeResends   = 2
	resentPercent = 5
	wastedPercent = 3
)

var errSlowPart = errors.New("part is far slower than the others")

// resendingSink cancels the request of a buffered part that is far slower than the others, which closes its connection,
// and sends the part again.
//
// The canceled request may still arrive. It then writes the same bytes to the same place, as a retry after a timeout
// does. If that changes the part's ETag, the store refuses to complete the upload, and the transfer repairs it.
type resendingSink struct {
	backend.PartSink
	fetcher *fetcher
}

// partRequest is a request that sends a part. began excludes the wait for the host limiter.
type partRequest struct {
	flow  *outflow.Flow
	pass  *hostgate.Pass
	began time.Time
}

func (s resendingSink) Commit(ctx context.Context) (backend.Part, error) {
	for {
		part, canceled, err := s.attempt(ctx)
		if !canceled {
			return part, err
		}
		hostgate.CountRepeat(ctx)
	}
}

// attempt commits the part, and reports whether it canceled the request for being slow.
func (s resendingSink) attempt(ctx context.Context) (_ backend.Part, canceled bool, _ error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var latest atomic.Pointer[partRequest]
	panics.Go(ctx, func() {
		for retry.Sleep(ctx, uploadCheckInterval) == nil {
			if r := latest.Load(); r != nil && s.fetcher.shouldResend(r) {
				cancel(errSlowPart)
			}
		}
	})
	isFull := s.Len() >= s.fetcher.Gen.Plan.PartSize
	part, err := s.PartSink.Commit(outflow.WithObserver(ctx, func(ctx context.Context, flow *outflow.Flow) {
		latest.Store(&partRequest{flow: flow, pass: hostgate.Latest(ctx), began: time.Now()})
	}))
	if r := latest.Load(); err == nil && r != nil && isFull {
		s.fetcher.uploads.add(time.Since(r.began))
	}
	return part, err != nil && errors.Is(context.Cause(ctx), errSlowPart), err
}

// shouldResend reports whether to cancel a request. If so, it charges the request to the upload's budget.
func (f *fetcher) shouldResend(r *partRequest) bool {
	sent, size, open := r.flow.Progress()
	if !open || f.run.Limited() || !f.uploads.isBehind(time.Since(r.began), sent, size) {
		return false
	}
	return r.pass.MayResend() && f.uploads.spend(float64(sent)/float64(size))
}

// uploadPace holds the times that an upload's latest parts took, and its budget for sending parts again. The zero value
// is ready to use. It is safe for concurrent use.
type uploadPace struct {
	mu             sync.Mutex
	latest         [16]time.Duration
	stored, resent int
	// wasted is what the canceled requests had sent, in parts.
	wasted float64
}

func (p *uploadPace) add(took time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.latest[p.stored%len(p.latest)] = took
	p.stored++
}

// isBehind reports whether a request that has sent some of its size bytes in the given time is slow or late.
func (p *uploadPace) isBehind(took time.Duration, sent, size int64) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.stored == 0 || took < slowPartDelay {
		return false
	}
	times := slices.Sorted(slices.Values(p.latest[:min(p.stored, len(p.latest))]))
	usual := times[len(times)/2]
	rest := took.Seconds() * float64(size-sent) / float64(max(sent, 1))
	isSlow := took >= usual && rest > (2*usual+slowPartDelay).Seconds()
	return isSlow || took > 4*usual+latePartDelay
}

// spend reports whether the budget allows canceling a request that has sent the given fraction of its part.
func (p *uploadPace) spend(fraction float64) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.resent >= freeResends+p.stored*resentPercent/100 || p.wasted+fraction > 1+float64(p.stored*wastedPercent)/100 {
		return false
	}
	p.resent++
	p.wasted += fraction
	return true
}
