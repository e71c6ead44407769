package fetch

import (
	"context"
	"time"

	"godwit/storage/backend"
)

// AwaitSource is called with 1 before a connection blocks on the source server and with -1 afterward. The count helps
// to identify the transfer's bottleneck.
func (r *Run) AwaitSource(n int32) { r.atSource.Add(n) }

// Open opens a source.
func (r *Run) Open(ctx context.Context, source backend.Opener, req backend.Request) (*backend.Response, error) {
	r.AwaitSource(1)
	defer r.AwaitSource(-1)
	asked := time.Now()
	req.Retain = true
	req.Shortcuts = &r.shortcuts
	resp, err := source.Open(ctx, req)
	if err == nil {
		r.latency.Store(int64(time.Since(asked)))
	}
	return resp, err
}

// Sample records what the connections are blocked on and returns the recent samples.
func (r *Run) Sample() RecentSamples {
	s := waitSample{
		At:     time.Now(),
		Bytes:  r.total(),
		Source: int(r.atSource.Load()),
		Rate:   int(r.atLimiter.Load()),
		Link:   int(r.onPath.Load()),
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	s.Connections = max(r.connected, s.Source+s.Rate+s.Link)
	r.recent.add(s)
	return r.recent
}
