package web

import (
	"context"
	"sync"
	"time"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/storage/backend/walk"
	"godwit/transfer/place"
)

// A listing uses a connection for each timePerConnection that its fastest subfolder has taken, but at
// least fewConnections. A near server gains little from more, and a small one, such as Python's, stalls
// for a second whenever more than five connections wait to be accepted.
const (
	fewConnections    = 4
	timePerConnection = time.Millisecond
)

// Tree returns the tree below an HTTP URL, for one listing. It reads folders ahead on the connections to
// the host that other requests leave to spare.
func (c *Client) Tree(top string, readDir func(context.Context, string, func(backend.Info) error) error) walk.Tree {
	u, e := network.ParseURL(top)
	if e != nil { // readDir reports it
		return walk.Tree{ReadDir: readDir}
	}
	p := &pace{load: &c.routes.Load, host: u.Host}
	return walk.Tree{
		ReadDir: func(ctx context.Context, dir string, add func(backend.Info) error) error {
			began := time.Now()
			err := readDir(ctx, dir, add)
			if err == nil && dir != "" { // the first read includes connecting
				p.observe(time.Since(began))
			}
			return err
		},
		Concurrency: place.HostConnections,
		Reserve:     p.reserve,
	}
}

// pace decides how many connections a listing uses. It is safe for concurrent use.
type pace struct {
	load *network.Load
	host string

	mu sync.Mutex
	// fastest is the duration of the fastest read, or 0 before the first.
	fastest  time.Duration
	reserved int
}

func (p *pace) observe(took time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.fastest == 0 || took < p.fastest {
		p.fastest = max(took, time.Nanosecond)
	}
}

// reserve implements [walk.Tree.Reserve].
func (p *pace) reserve(ctx context.Context) (context.Context, func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.reserved >= max(fewConnections, int(p.fastest/timePerConnection)) {
		return ctx, nil
	}
	ctx, release := p.load.Reserve(ctx, p.host, place.HostConnections)
	if release == nil {
		return ctx, nil
	}
	p.reserved++
	return ctx, func() {
		release()
		p.mu.Lock()
		defer p.mu.Unlock()
		p.reserved--
	}
}
