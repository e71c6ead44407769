package filework

import (
	"context"
	"sync"

	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/syncs"
)

// filesPerConnection is how many small files use one connection together, if the protocol
// allows that. They have no more bytes in flight than one large file.
const filesPerConnection = 8

// sharing returns how many small files use one connection together.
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

// Share returns the context for an attempt that reads or writes the files of an entry. It marks small files,
// which share a connection.
func (it *Item) Share(ctx context.Context, e *syncs.Entry) context.Context {
	large := func(v *content.Version) bool { return v != nil && (v.Size < 0 || v.Size > backend.SmallFile) }
	if it.run.pool.sharing() == 1 || large(e.Source) || large(e.Destination) {
		return ctx
	}
	return backend.WithSmallFile(ctx, e.Size())
}

// shares divides connections among small files. A connection is given to a fixed number of files and
// then released, so that large files and a lowered limit get their turn.
type shares struct {
	// turn is held by the file that is next.
	turn chan struct{}

	mu sync.Mutex // guards current and its fields
	// current is the connection that was reserved last, or nil.
	current *share
}

// share is a connection of several small files.
type share struct {
	// room is how many more files may join, and active how many have not finished.
	room, active int
	release      func()
}

// join waits for a part of a connection, of which reserve returns a new one for so many files.
func (s *shares) join(ctx context.Context, files int, reserve func(context.Context) (func(), error)) (leave func(), err error) {
	select {
	case s.turn <- struct{}{}:
		defer func() { <-s.turn }()
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	s.mu.Lock()
	joined := s.current
	if joined == nil || joined.room == 0 || joined.active == 0 {
		s.mu.Unlock()
		release, err := reserve(ctx)
		if err != nil {
			return nil, err
		}
		joined = &share{room: files, release: release}
		s.mu.Lock()
		s.current = joined
	}
	joined.room--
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
