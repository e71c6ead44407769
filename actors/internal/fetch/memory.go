package fetch

import (
	"sync"

	"godwit/storage/filecopy"
)

// Memory holds small content between Fetch and Complete, when there is no upload. The content is a
// buffer from Pool; the caller that takes the buffer must return it.
type Memory struct {
	Pool filecopy.Memory

	mu      sync.Mutex // guards what follows
	content []byte
	dropped bool
}

// Keep keeps content until it is taken or dropped.
func (m *Memory) Keep(content []byte) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.dropped {
		m.Pool.Put(content)
		return
	}
	m.content = content
}

// Take returns the content, once; nil if there is none.
func (m *Memory) Take() []byte {
	if m == nil {
		return nil
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	taken := m.content
	m.content = nil
	return taken
}

// Drop returns the buffer to the pool, even if the content arrives later.
func (m *Memory) Drop() {
	if m == nil {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.Pool.Put(m.content)
	m.content, m.dropped = nil, true
}
