package filework

import (
	"context"
	"sync"
	"sync/atomic"

	"godwit/storage/backend"
	"godwit/storage/disk"
	"godwit/syncs/plan"
	"godwit/transfer/content"
)

// filesPerConnection is the number of small files that share one connection, if the protocol allows it. Together they
// have no more bytes in flight than one large file.
const filesPerConnection = 8

// packing is the number of tiny files that may take one small file's share of a connection; see
// [Item.SourceKeepsFiles].
const packing = 8

// packedOpenFiles is the minimum open file limit for packing uploads, whose sources may all be open at once.
const packedOpenFiles = 4096

// sharing returns the number of small files that share one connection.
func (p *Pool) sharing() int {
	if p.Unshared || p.Connections > 0 {
		return 1
	}
	shared := 1
	hasBucket := false
	for _, tree := range p.Trees {
		switch {
		case tree.Scheme.SSH:
			shared = filesPerConnection
		case tree.Scheme.HasBuckets():
			hasBucket = true
		case tree.Local == nil:
			return 1
		}
	}
	if hasBucket {
		return min(shared, max(1, defaultConcurrency/p.Concurrency())) // each file needs a connection to the store
	}
	return shared
}

// mayPack reports whether files are copied between shared connections and a local folder.
func (p *Pool) mayPack() bool {
	return p.packs.Load() || (p.sharing() > 1 && p.Trees[len(p.Trees)-1].Local != nil)
}

// PrepareUploads lets many uploads from a local folder start at once, if the server accepts the login and supports
// shared connections. It tests this by looking up one of the files. Copying the first file alone would take at least
// five round trips.
func (p *Pool) PrepareUploads(ctx context.Context, files int, path string) {
	if files <= filesPerConnection || p.sharing() == 1 || p.Trees[0].Local == nil || disk.OpenFileLimit() < packedOpenFiles {
		return
	}
	var unshared atomic.Bool
	ctx = backend.OnUnshared(ctx, func(bool) { unshared.Store(true) })
	if _, err := p.Trees[len(p.Trees)-1].Stat(ctx, path); err == nil && !unshared.Load() {
		p.LoggedIn.Store(true)
		p.packs.Store(true)
	}
}

// PrepareDownloads lets many downloads start at once if the server has a session that they can share, usually from the
// listing, and reports whether it does. Copying the first file alone would take three round trips.
func (p *Pool) PrepareDownloads(files int) bool {
	source := p.Trees[0]
	server, ok := source.Backend.(interface{ HasSharedSession(backend.Location) bool })
	if !ok || files <= filesPerConnection || !p.mayPack() || !server.HasSharedSession(source.Root) {
		return false
	}
	p.LoggedIn.Store(true)
	p.packs.Store(true)
	return true
}

// SourceKeepsFiles records that the source is not a delete-on-read server. Later downloads then take a share of a
// connection proportional to their size, so that more of them share each round trip.
func (it *Item) SourceKeepsFiles() { it.run.packs.Store(it.run.pool.mayPack()) }

// weight returns a small file's share of a connection, in bytes.
func (r *run) weight(size int64) int64 {
	if r.packs.Load() || r.pool.packs.Load() {
		return max(size, backend.SmallFile/packing)
	}
	return backend.SmallFile
}

// Share returns the context for an attempt that reads or writes an entry's files. If the files are small, the context
// marks them for sharing a connection.
func (it *Item) Share(ctx context.Context, e *plan.Entry) context.Context {
	large := func(v *content.Version) bool { return v != nil && (v.Size < 0 || v.Size > backend.SmallFile) }
	if it.run.pool.sharing() == 1 || large(e.Source) || large(e.Destination) {
		return ctx
	}
	return backend.WithSmallFile(backend.OnUnshared(ctx, it.run.noteUnshared), e.Size())
}

func (r *run) noteUnshared(stated bool) {
	if !stated && r.Unshared != nil {
		r.Unshared()
	}
}

// shares divides connections among small files. A connection serves files up to a fixed total weight and is then
// released, so that large files are not starved and a lowered limit takes effect.
type shares struct {
	// capacity is the total weight for one connection.
	capacity int64
	// mutex is held by the file that is next.
	mutex chan struct{}

	mu sync.Mutex // guards current and its fields
	// current is the most recently reserved connection, or nil.
	current *share
}

// share is a connection shared by several small files.
type share struct {
	// room is the remaining capacity, as a weight, and active is the number of unfinished files.
	room    int64
	active  int
	release func()
}

// join waits for a share of a connection, calling reserve if it needs a new connection.
func (s *shares) join(ctx context.Context, weight int64, reserve func(context.Context) (func(), error)) (leave func(), err error) {
	select {
	case s.mutex <- struct{}{}:
		defer func() { <-s.mutex }()
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	s.mu.Lock()
	joined := s.current
	if joined == nil || joined.room < weight || joined.active == 0 {
		s.mu.Unlock()
		release, err := reserve(ctx)
		if err != nil {
			return nil, err
		}
		joined = &share{room: s.capacity, release: release}
		s.mu.Lock()
		s.current = joined
	}
	joined.room -= weight
	joined.active++
	s.mu.Unlock()
	return func() { s.leave(joined) }, nil
}

func (s *shares) leave(joined *share) {
	s.mu.Lock()
	joined.active--
	last := joined.active == 0
	s.mu.Unlock()
	if last {
		joined.release()
	}
}
