package ftp

import (
	"sync"
	"time"
)

// sessionLinger is how long a server may still count a connection that was closed.
const sessionLinger = 5 * time.Second

// sessions counts the connections that are logged in to one account. It is safe for concurrent use.
type sessions struct {
	mu        sync.Mutex
	open      int
	lastEnded time.Time
}

// begin counts a connection until end is first called.
func (s *sessions) begin() (end func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.open++
	return sync.OnceFunc(func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.open--
		s.lastEnded = time.Now()
	})
}

// active reports whether a connection is logged in, or was a moment ago.
func (s *sessions) active() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.open > 0 || time.Since(s.lastEnded) < sessionLinger
}
