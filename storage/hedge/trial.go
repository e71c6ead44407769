package hedge

import (
	"bytes"
	"context"
	"io"
	"slices"
	"time"

	"godwit/internal/hostgate"
	"godwit/internal/panics"
	"godwit/storage/backend"
)

const (
	// A trial wins once it has brought minLead bytes, and twice as many as the old response meanwhile. It loses after
	// maxTrial bytes, or after trialTime plus trialTrips response times.
	minLead    = 32 << 10
	maxTrial   = 1 << 20
	trialTime  = 2 * time.Second
	trialTrips = 8
)

// startTrial requests the rest of the body again, for a trial that was reserved at host. The caller holds the lock.
func (b *body) startTrial(host *hostgate.Pass, timeout time.Duration) {
	ctx, cancel := context.WithCancel(hostgate.ForRepeat(b.ctx))
	known := bytes.Clone(b.recent[overlap-min(b.at-b.start, overlap):])
	req := b.request
	req.Offset = b.at - int64(len(known))
	req.Length = b.end - req.Offset
	b.stopTrial = cancel
	b.noTrial = true
	b.source.trials.Add(1)
	panics.Go(ctx, func() {
		defer b.source.trials.Add(-1)
		twice, won := b.try(ctx, req, known, time.AfterFunc(timeout, cancel))
		host.SettleTrial(twice, won)
		if !won {
			cancel()
		}
	})
}

// try reads a trial until it has won or lost, and returns how many bytes were received twice. The response must begin
// with known.
func (b *body) try(ctx context.Context, req backend.Request, known []byte, deadline *time.Timer) (twice int64, won bool) {
	defer deadline.Stop()
	var got []byte
	resp, err := b.source.open(ctx, req)
	usable := err == nil && resp.Pass != nil && continues(resp, &req)
	for usable && int64(len(got)) < min(req.Length, maxTrial) {
		got = slices.Grow(got, minLead)
		n, err := resp.Body.Read(got[len(got):cap(got)])
		got = got[:len(got)+n]
		isComplete := err == io.EOF && int64(len(got)) == req.Length //nolint:errorlint // the error of a broken connection may wrap io.EOF
		usable = (err == nil || isComplete) && bytes.HasPrefix(known, got[:min(len(got), len(known))])
		if !usable {
			break
		}
		if old, twice := b.replace(resp, got, deadline); old != nil {
			_ = old.Close() // interrupts its read
			return twice, true
		}
	}
	if err == nil {
		_ = resp.Body.Close() // the bytes are not needed
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.noTrial = !usable && ctx.Err() == nil // a server that refused or changed the file gets no further trial
	b.losses++
	b.nextTrial = time.Now().Add(minWindow << min(b.losses, 10))
	return int64(len(got)), false
}

// replace switches to resp if got, its first bytes, show that it is faster. It returns the old response, or nil, and
// how many bytes both have brought.
func (b *body) replace(resp *backend.Response, got []byte, deadline *time.Timer) (old io.Closer, twice int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	twice = b.at - resp.Offset
	n := int64(len(got))
	isFaster := n > twice && (n == resp.Length || n >= max(minLead, 2*twice))
	if b.closed || len(b.ahead) > 0 || !isFaster || !deadline.Stop() {
		return nil, 0
	}
	old = b.current
	b.current = resp.Body
	b.pass = resp.Pass
	b.ahead = got[twice:]
	b.replacements++
	b.noTrial = false
	b.startWindow(-1)
	return old, twice
}
