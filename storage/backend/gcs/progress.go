package gcs

import "sync"

// maxUploads limits the number of uploads that a driver tracks. A limit is needed because the entry for an upload is
// not removed when the upload moves to another node.
const maxUploads = 1024

// progress is the in-memory state of an upload. Losing it only causes one part to be sent again.
type progress struct {
	// stored is the number of bytes the server has acknowledged.
	stored int64
	// tail holds the bytes after the last multiple of chunkUnit. The server accepts them only in the final request,
	// which publishes the object.
	tail []byte
}

// uploads tracks upload progress by upload ID.
type uploads struct {
	mu    sync.Mutex
	known map[string]progress
}

func (u *uploads) get(id string) progress {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.known[id]
}

func (u *uploads) set(id string, p progress) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.known == nil || len(u.known) > maxUploads {
		u.known = map[string]progress{}
	}
	u.known[id] = p
}

func (u *uploads) forget(id string) {
	u.mu.Lock()
	defer u.mu.Unlock()
	delete(u.known, id)
}
