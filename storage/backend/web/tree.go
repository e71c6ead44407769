package web

import (
	"context"
	"sync"
	"time"

	"godwit/storage/backend"
	"godwit/storage/backend/walk"
	"godwit/transfer/hostlimit"
)

// These constants scale a listing's concurrency with the server's latency. It uses one connection for each
// timePerConnection that its fastest subfolder request took, but at least fewConnections. More connections do little
// for a low-latency server, and a simple server such as Python's stalls for a second whenever more than five are
// waiting to be accepted.
const (
	fewConnections    = 4
	timePerConnection = time.Millisecond
)

// Tree returns a [walk.Tree] for one listing of an HTTP server. It adapts its concurrency to the server's latency.
func Tree(readDir func(context.Context, string, func(backend.Info) error) error) walk.Tree {
	p := &pace{}
	return walk.Tree{
		ReadDir: func(ctx context.Context, dir string, add func(backend.Info) error) error {
			began := time.Now()
			err := readDir(ctx, dir, add)
			if err == nil && dir != "" { // the first read includes connecting
				p.observe(time.Since(began))
			}
			return err
		},
		Concurrency: hostlimit.ServerStreams, // the host limiter enforces lower limits
		Limit:       p.limit,
	}
}

// pace chooses the number of connections for a listing. It is safe for concurrent use.
type pace struct {
	mu sync.Mutex
	// fastest is the duration of the fastest read, or 0 before the first.
	fastest time.Duration
}

func (p *pace) observe(took time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.fastest == 0 || took < p.fastest {
		p.fastest = max(took, time.Nanosecond)
	}
}

// limit implements [walk.Tree.Limit].
func (p *pace) limit() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return max(fewConnections, int(p.fastest/timePerConnection))
}
