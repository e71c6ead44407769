package sftptest

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"slices"
	"sync"
)

// DeleteOnRead is the behavior of a server that delivers each file once: it removes a file that was opened for
// reading when that file is closed.
type DeleteOnRead struct {
	// RefusesOpenFile refuses to describe an open file, and LosesOpenFile also removes the file then.
	RefusesOpenFile, LosesOpenFile bool
	// OneHandle lets each open and each close end the other downloads of the session, whose reads then report the
	// end of the file.
	OneHandle bool
	// NoSizes reports the size 0 for every file.
	NoSizes bool
	// Empties leaves an empty file in place of a delivered one.
	Empties bool
	// EndsAt, if not 0, is the offset from which reads report the end of the file.
	EndsAt int64

	mu sync.Mutex // guards opened and open
	// opened counts the opens of each path, and open those without a close.
	opened, open map[string]int
}

// ServeDeleteOnRead gives new sessions the behavior of a mailbox.
func (s *Server) ServeDeleteOnRead(m *DeleteOnRead) {
	m.opened = map[string]int{}
	m.open = map[string]int{}
	s.deleteOnRead.Store(m)
}

// Opens returns how often a path was requested for reading.
func (m *DeleteOnRead) Opens(path string) int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.opened[path]
}

// deleteOnReadSession is one session of a Mailbox, which may be nil.
type deleteOnReadSession struct {
	*DeleteOnRead
	dir string
	// downloads holds the open paths. The value is false for those that another file has ended.
	downloads map[string]bool
}

// refusal returns the status with which the mailbox responds instead of the server, or OK.
func (m *deleteOnReadSession) refusal(r Request) Status {
	if m.DeleteOnRead == nil || r.Writes {
		return OK
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	describes := slices.Contains([]string{"stat", "lstat", "fstat"}, r.Type) && m.open[r.Path] > 0
	switch {
	case r.Type == "open":
		m.opened[r.Path]++
	case describes && m.LosesOpenFile:
		_ = os.Remove(filepath.Join(m.dir, r.Path)) // it may be gone already
		return NoSuchFile
	case describes && m.RefusesOpenFile:
		return Failure
	case r.Type != "read":
	case !m.downloads[r.Path], m.EndsAt > 0 && r.Offset >= m.EndsAt:
		return EOF
	case !m.exists(r.Path):
		return NoSuchFile
	}
	return OK
}

func (m *deleteOnReadSession) exists(path string) bool {
	_, err := os.Stat(filepath.Join(m.dir, path))
	return err == nil
}

// served notes a request that the server has executed, and may change the response.
func (m *deleteOnReadSession) served(r Request, response []byte) {
	if m.DeleteOnRead == nil || r.Writes {
		return
	}
	if m.NoSizes {
		clearSizes(response)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	_, isDownload := m.downloads[r.Path]
	switch {
	case r.Type == "open" && response[0] == typeHandle:
		m.endDownloads()
		m.downloads[r.Path] = true
		m.open[r.Path]++
	case r.Type == "close" && isDownload:
		delete(m.downloads, r.Path)
		m.endDownloads()
		m.open[r.Path]--
		m.deliver(filepath.Join(m.dir, r.Path))
	}
}

func (m *deleteOnReadSession) endDownloads() {
	for path, alive := range m.downloads {
		m.downloads[path] = alive && !m.OneHandle
	}
}

// deliver takes a file away, unless it is gone already.
func (m *deleteOnReadSession) deliver(file string) {
	if m.Empties {
		_ = os.Truncate(file, 0)
	} else {
		_ = os.Remove(file)
	}
}

// clearSizes sets the sizes in a response to 0. The library sends size, owner, mode and times for each file.
func clearSizes(response []byte) {
	const header, flags, size, attributes = 5, 4, 8, 32
	switch response[0] {
	case typeAttrs:
		clear(response[header+flags:][:size])
	case typeName:
		rest := response[header+4:]
		for range binary.BigEndian.Uint32(response[header:]) {
			_, rest = cutString(rest)
			_, rest = cutString(rest)
			clear(rest[flags:][:size])
			rest = rest[attributes:]
		}
	}
}
