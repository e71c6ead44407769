package syncio

import (
	"context"
	"sync"

	"godwit/storage/backend"
	"godwit/transfer/content"
)

// filesPerConnection is how many small files use one of a page's connections together, if the protocol
// allows that. They have no more bytes in flight than one large file.
const filesPerConnection = 8

// sharing returns how many small files use one connection together.
func (s *Syncer) sharing() int {
	if s.destination.inPlace || s.spec.Template.HasRateLimit() || s.spec.Template.Connections > 0 {
		return 1
	}
	shared := 1
	for _, x := range []*end{s.source, s.destination} {
		switch {
		case x.scheme.SSH:
			shared = filesPerConnection
		case x.local == nil && !x.scheme.HasBuckets():
			return 1
		}
	}
	if s.source.scheme.HasBuckets() || s.destination.scheme.HasBuckets() {
		return min(shared, defaultConcurrency/s.Concurrency()) // each file needs a connection to the store
	}
	return shared
}

// shared returns the context for an attempt at the task. It marks a small file that shares a connection.
func (t *task) shared(ctx context.Context) context.Context {
	large := func(v *content.Version) bool { return v != nil && (v.Size < 0 || v.Size > backend.SmallFile) }
	if t.sharing() == 1 || t.whole || large(t.Source) || large(t.Destination) {
		return ctx
	}
	return backend.WithSmallFile(ctx, t.Size())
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
