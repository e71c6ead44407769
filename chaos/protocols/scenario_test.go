//go:build integration

package protocols

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// partSize cuts the larger files of the tests into several parts.
const partSize = 64 << 10

// noise is the source of the content of all files.
var noise = func() []byte {
	b := make([]byte, 12<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(b) // never fails
	return b
}()

// Ways to misreport a size or a time.
const (
	truthful = ""
	absent   = "absent"
	zero     = "zero"
	smaller  = "smaller"
	larger   = "larger"
	// recent is a time that two versions may share. future is a time from a wrong clock. unstable
	// is a time that differs in each response.
	recent   = "recent"
	future   = "future"
	unstable = "unstable"
)

// faults describes what goes wrong in one case.
type faults struct {
	Size int64
	// Cuts are the offsets in the file at which the connection breaks. Each offset breaks only the
	// first response or request that reaches it.
	Cuts []int64
	// Variant selects one of the protocol's ways to cut a connection or to change the content.
	Variant          int
	SizeLie, TimeLie string
	// ChangeAfter is the number of transferred bytes after which the source gets new content, or
	// negative if it never does. NewSize is the size of the new content. If InPlace is set,
	// responses that are already open deliver the new bytes.
	ChangeAfter, NewSize int64
	InPlace              bool
	// Refuse names an optional request that the server refuses. If RefuseNth is set, the server
	// refuses only that occurrence of the request.
	Refuse    string
	RefuseNth int
	// Checksum declares the digest of the first version.
	Checksum    bool
	Connections int
}

func pick[T any](r *rand.Rand, values ...T) T { return values[r.IntN(len(values))] }

// offset draws a byte of a file, often near its ends and the ends of its parts.
func offset(r *rand.Rand, size int64) int64 {
	at := r.Int64N(size + 1)
	return max(0, min(size, pick(r, at, at, at, 0, 1, size-1, size, at/partSize*partSize)))
}

func drawSize(r *rand.Rand) int64 {
	return pick(r, r.Int64N(3), r.Int64N(5000), r.Int64N(100<<10), 256<<10+r.Int64N(3)-1,
		partSize*(5+r.Int64N(3)), 260<<10+r.Int64N(200<<10), 260<<10+r.Int64N(200<<10))
}

// drawFaults draws each kind of fault independently.
func drawFaults(r *rand.Rand, size int64, optional []string) faults {
	f := faults{Size: size, Variant: r.IntN(60), ChangeAfter: -1, Checksum: r.IntN(10) == 0, Connections: pick(r, 0, 0, 1, 4)}
	for range pick(r, 0, 1, 1, 2, 3) {
		if at := offset(r, f.Size); !slices.Contains(f.Cuts, at) {
			f.Cuts = append(f.Cuts, at)
		}
	}
	slices.Sort(f.Cuts)
	if r.IntN(3) == 0 {
		f.SizeLie = pick(r, absent, zero, smaller, larger)
	}
	if r.IntN(4) == 0 {
		f.TimeLie = pick(r, absent, recent, future, unstable)
	}
	if r.IntN(3) == 0 {
		f.ChangeAfter = offset(r, f.Size)
		f.NewSize = pick(r, f.Size, f.Size, drawSize(r))
		f.InPlace = r.IntN(2) == 0
	}
	if r.IntN(3) == 0 {
		f.Refuse = pick(r, optional...)
		f.RefuseNth = pick(r, 0, 0, 1, 2, 3)
	}
	return f
}

func (f *faults) changes() bool { return f.ChangeAfter >= 0 }

// scenario is one case, with the state that its server keeps.
type scenario struct {
	faults
	name string
	// versions are the contents of the source before and after its change.
	versions [2][]byte
	began    time.Time
	// onChange, if not nil, is called when the source changes.
	onChange func()
	// handedOut is set once the source has been opened.
	handedOut atomic.Bool
	// receiving guards sessions, which holds the uploads that use the tus protocol.
	receiving sync.Mutex
	sessions  map[string]*tusSession

	mu      sync.Mutex // guards what follows
	version int
	moved   int64
	cuts    []int64
	uses    int
	stats   int
	// files are what an upload has left on the server, by name.
	files map[string]*storedFile
}

func newScenario(seed uint64, f faults) *scenario {
	from := int64(seed % 1000)
	return &scenario{
		faults: f, name: fmt.Sprint("case", seed), began: time.Now(), cuts: slices.Clone(f.Cuts), files: map[string]*storedFile{},
		sessions: map[string]*tusSession{},
		versions: [2][]byte{noise[from:][:f.Size], noise[from+1<<20:][:f.NewSize]},
	}
}

// current returns the version that the source has now.
func (s *scenario) current() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.version
}

// refuses reports whether the server refuses this use of a request.
func (s *scenario) refuses(request string) bool {
	if request != s.Refuse {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.uses++
	return s.RefuseNth == 0 || s.uses == s.RefuseNth
}

// move accounts for the transfer of n bytes, starting at offset from. It returns how many of them
// pass before the connection is cut, and whether it is cut.
func (s *scenario) move(from, n int64) (passed int64, cut bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if i := slices.IndexFunc(s.cuts, func(at int64) bool { return from <= at && at <= from+n }); i >= 0 {
		n = s.cuts[i] - from
		cut = true
		s.cuts = slices.Delete(s.cuts, i, i+1)
	}
	s.moved += n
	if s.changes() && s.version == 0 && s.moved >= s.ChangeAfter {
		s.version = 1
		if s.onChange != nil {
			s.onChange()
		}
	}
	return n, cut
}

// read returns up to n bytes of a file, and reports whether the connection is cut after them.
// opened is the version that the source had when the file was opened.
func (s *scenario) read(opened int, from, n int64) (data []byte, cut bool) {
	content := s.versions[s.visible(opened)]
	data = content[min(from, int64(len(content))):]
	n, cut = s.move(from, min(n, int64(len(data))))
	return data[:n], cut
}

// visible returns the version that is visible through a file that was opened at version opened.
func (s *scenario) visible(opened int) int {
	if s.InPlace {
		return s.current()
	}
	return opened
}

// reportedSize returns the size that the server reports, or a negative number for none.
func (s *scenario) reportedSize(size int) int64 {
	switch s.SizeLie {
	case absent:
		return -1
	case zero:
		return 0
	case smaller:
		return int64(max(0, size-1-size*(s.Variant%5)/5))
	case larger:
		return int64(size + 1 + size*(s.Variant%5)/5)
	}
	return int64(size)
}

// reportedTime returns the modification time that the server reports for a version, or zero if it
// reports none. In half of the cases, the new version has the earlier time.
func (s *scenario) reportedTime(version int) time.Time {
	step := time.Duration(version*(1-s.Variant%2*2)) * time.Second
	switch s.TimeLie {
	case absent:
		return time.Time{}
	case recent:
		return s.began.Add(step)
	case future:
		return s.began.Add(9*time.Hour + step)
	case unstable:
		s.mu.Lock()
		defer s.mu.Unlock()
		s.stats++
		step = time.Duration(s.stats) * time.Second
	}
	return time.Date(2020, 1, 2, 3, 4, 5, 0, time.UTC).Add(step)
}

// storedFile is a file that an upload writes.
type storedFile struct {
	data []byte
	// synced is how many bytes are on the disk.
	synced int
}

func (f *storedFile) writeAt(p []byte, at int) {
	if missing := at + len(p) - len(f.data); missing > 0 {
		if at+len(p) > cap(f.data) {
			f.data = slices.Grow(f.data, 3*(at+len(p))) // append alone would copy the file for most blocks
		}
		f.data = append(f.data, make([]byte, missing)...)
	}
	copy(f.data[at:], p)
	f.synced = min(f.synced, at)
}

// uploaded returns the content of a file on the server; false if there is none.
func (s *scenario) uploaded(name string) ([]byte, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if f := s.files[name]; f != nil {
		return slices.Clone(f.data), true
	}
	return nil, false
}
