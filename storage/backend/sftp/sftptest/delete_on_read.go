package sftptest

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"slices"
	"sync"
)

// DeleteOnRead simulates a server that delivers each file only once, by removing a downloaded file when it is closed.
type DeleteOnRead struct {
	// RefusesOpenFile makes stat requests fail for a file that is open. LosesOpenFile makes such requests remove the
	// file as well.
	RefusesOpenFile, LosesOpenFile bool
	// OneHandle allows only one download per session. Opening or closing a file makes reads from the session's other
	// open files return EOF.
	OneHandle bool
	// NoSizes makes the server report a size of 0 for every file.
	NoSizes bool
	// Empties truncates a downloaded file instead of removing it.
	Empties bool
	// EndsAt, if nonzero, makes reads at or beyond this offset return EOF.
	EndsAt int64

	mu sync.Mutex // guards opened and open
	// opened counts the open requests for each path. open counts the handles for each path that have not been closed.
	opened, open map[string]int
}

// ServeDeleteOnRead makes new sessions delete files after they are read, as configured by m.
func (s *Server) ServeDeleteOnRead(m *DeleteOnRead) {
	m.opened = map[string]int{}
	m.open = map[string]int{}
	s.deleteOnRead.Store(m)
}

// Opens returns the number of requests to open a path for reading.
func (m *DeleteOnRead) Opens(path string) int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.opened[path]
}

// deleteOnReadSession holds the per-session state for DeleteOnRead. The embedded pointer is nil if that behavior is
// disabled.
type deleteOnReadSession struct {
	*DeleteOnRead
	dir string
	// downloads holds the paths that are open for reading. The value is false if the handle was invalidated by opening
	// or closing another file.
	downloads map[string]bool
}

// refusal returns the error status to send for r, or OK to let the server handle the request.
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

// served updates the session state after the server has executed a request. It may modify the response.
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

// deliver removes or truncates a downloaded file, if it still exists.
func (m *deleteOnReadSession) deliver(file string) {
	if m.Empties {
		_ = os.Truncate(file, 0)
	} else {
		_ = os.Remove(file)
	}
}

// clearSizes sets the file sizes in a response to 0. It relies on the SFTP library sending the size, owner, mode and
// times for every file.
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
