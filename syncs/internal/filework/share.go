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

// packing is how many tiny files may take the place of one small file on a shared connection; see
// [Item.SourceKeepsFiles].
const packing = 8

// packedOpenFiles is the minimum open file limit required to upload many tiny files over each connection, since their
// source files may all be open at once.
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

// mayPack reports whether many tiny files may share each connection, which requires that the other side of the copy is
// a local folder.
func (p *Pool) mayPack() bool {
	return p.packs.Load() || (p.sharing() > 1 && p.Trees[len(p.Trees)-1].Local != nil)
}

// PrepareUploads allows many uploads from a local folder to start at once, provided that the server accepts the login
// and supports shared connections. It tests this by looking up one of the files, which is faster than the five or more
// round trips needed to copy the first file on its own.
func (p *Pool) PrepareUploads(ctx context.Context, files int, path string) {
	if p.Trees[0].Local != nil && p.Trees[len(p.Trees)-1].Scheme.FewLogins {
		p.LoggedIn.Store(true) // the FTP client itself tries a password on one connection first
	}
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

// PrepareDownloads allows many downloads to start at once if there is an existing session that they can share, usually
// left over from the listing. It reports whether there is one. This saves the three round trips needed to copy the
// first file on its own.
func (p *Pool) PrepareDownloads(files int) bool {
	source := p.Trees[0]
	server, ok := source.Backend.(backend.SessionSharer)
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

// weight returns how much of a shared connection's capacity a small file uses, in bytes.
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

// shares lets small files share connections. Each connection serves files up to a fixed total weight and is then
// released, so that large files are not starved and a lowered connection limit takes effect.
type shares struct {
	// capacity is the total weight of the files that one connection may serve.
	capacity int64
	// mutex is held by the file at the front of the queue for a connection.
	mutex chan struct{}

	mu sync.Mutex // guards current and its fields
	// current is the most recently reserved connection, or nil.
	current *share
}

// share is a connection shared by several small files.
type share struct {
	// room is the connection's remaining capacity, and active is the number of files still using it.
	room    int64
	active  int
	release func()
}

// join waits for room on a shared connection, calling reserve if a new connection is needed.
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
