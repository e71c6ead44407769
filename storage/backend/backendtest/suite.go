// Package backendtest provides a conformance suite for backends, and starts real servers to run it
// against.
//
// [Run] injects faults that work with any server: connections dropped at an arbitrary byte, and
// content that changes between two range requests. Faults that require a misbehaving server, such as
// wrong or missing sizes and rejected optional requests, are covered by the end-to-end property test
// in chaos/protocols.
package backendtest

import (
	"bytes"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/storage/backend"
	"godwit/transfer/content"
)

// Place is a test fixture consisting of a backend and an empty folder on its server.
type Place struct {
	Backend backend.Backend
	// Driver binds the backend to a [backend.Guard]. It may be nil if the backend has a Bind method.
	Driver backend.Driver
	// Root is the location of the test folder. Its URL ends in a slash.
	Root backend.Location
	// Files provides direct access to the test folder, bypassing the backend.
	Files Files
	// Relay is the proxy that all of the backend's connections go through. It is nil if the backend does not use the
	// network.
	Relay *Relay
	// ReadOnly and NoListing indicate that the server does not support writing or listing, respectively, even though
	// the backend does.
	ReadOnly, NoListing bool
	// NoVersions indicates that the server reports neither modification times nor ETags. The backend must then report
	// no file version, so that downloads are never resumed.
	NoVersions bool
	// Commits indicates that the server keeps earlier versions of each file and reports no modification times.
	Commits bool
	// WindowsNames indicates that the file system rejects characters that are reserved on Windows.
	WindowsNames bool
	// FAT indicates that the file system is case-insensitive and has no ctime, so a rewrite that preserves the size and
	// modification time cannot be detected.
	FAT bool
	// AppendsRepeats indicates that the server stores a part twice if it is sent twice, as an emulator does.
	AppendsRepeats bool
}

// Files reads and writes files in a test folder. Names are relative, slash-separated and unescaped.
type Files interface {
	// Put creates or replaces a file. The modification time is ignored by stores that assign their own timestamps.
	Put(t *testing.T, name string, content []byte, modified time.Time)
	// Get returns the content of a file and reports whether the file exists.
	Get(t *testing.T, name string) ([]byte, bool)
}

// Run runs the checks for Stat and Open, and for each optional interface of the backend.
func Run(t *testing.T, p Place) { RunWith(t, p, (*testing.T).Run) }

// RunWith is like [Run], but uses the run function to start each subtest.
func RunWith(t *testing.T, p Place, run func(t *testing.T, name string, check func(*testing.T)) bool) {
	run(t, "Stat", p.testStat)
	run(t, "Missing", p.testMissing)
	run(t, "Ranges", p.testRanges)
	run(t, "Names", p.testNames)
	if !p.NoVersions {
		run(t, "Changed", p.testChanged)
	}
	if _, local := p.Files.(Folder); local && !p.Commits {
		run(t, "Growing", p.testGrowing)
	}
	if p.Relay != nil {
		run(t, "CutReads", p.testCutReads)
		run(t, "RefusedLogin", p.testRefusedLogin)
	}
	if _, ok := p.Backend.(backend.Lister); ok && !p.NoListing {
		run(t, "Lister", p.testLister)
	}
	run(t, "Guard", p.testGuard)
	run(t, "RenewedLogin", p.testRenewedLogin)
	hasGate := !p.Root.Scheme().IsLocal()
	if hasGate {
		run(t, "Gate", p.testGate)
	}
	if p.ReadOnly {
		return
	}
	run(t, "LeaseLostDuringWrite", p.testLeaseLostDuringWrite)
	if _, ok := p.Backend.(backend.PartWriter); ok {
		run(t, "PartWriter", p.testPartWriter)
	}
	if _, ok := p.Backend.(backend.StreamWriter); ok {
		run(t, "StreamWriter", p.testStreamWriter)
		run(t, "Discard", p.testDiscard)
		if p.Relay != nil {
			run(t, "CutWrites", p.testCutWrites)
		}
	}
	if _, ok := p.Backend.(backend.Remover); ok {
		run(t, "Remover", p.testRemover)
		if hasGate {
			run(t, "LeaseLostAtGate", p.testLeaseLostAtGate)
		}
		if _, ok := p.Backend.(backend.Lister); ok && !p.NoListing {
			run(t, "Move", p.testMove)
		}
	}
	if _, ok := p.Backend.(backend.Renamer); ok {
		run(t, "Renamer", p.testRenamer)
	}
	if _, ok := p.Backend.(backend.Mover); ok {
		run(t, "Mover", p.testMover)
	}
}

// sizes holds the file sizes to test. They include zero and values on both sides of the threshold below which a backend
// reads the whole file on open.
var sizes = []int{0, 1, 5000, 256 << 10, 256<<10 + 1, 600_001}

// oddNames are valid on every server, but have a special meaning in a URL, a shell or a listing.
var oddNames = []string{
	"with space", "two  spaces", "100%", "%41", "a+b", "a#b", "a?b=c&d", "a;b", "a:b", "-rf", "a'b\"c", "<a>", "[a]*", "a -> b", "~a", "größe-日本",
}

func (p Place) oddNames() []string {
	return slices.DeleteFunc(slices.Clone(oddNames), func(name string) bool {
		return p.WindowsNames && strings.ContainsAny(name, `"*:<>?`)
	})
}

// longAgo is a modification time that is old enough to be trusted as a version identifier.
var longAgo = time.Date(2020, 1, 2, 3, 4, 5, 0, time.UTC)

// noise returns size pseudo-random bytes generated from seed.
func noise(seed byte, size int) []byte {
	b := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{seed}).Read(b) // never fails
	return b
}

func (p Place) at(name string) backend.Location {
	at := p.Root
	at.Place = at.Below(name)
	return at
}

// rangeOf returns a request for a byte range of the file version described by info.
func (p Place) rangeOf(name string, info backend.Info, offset, length int64) backend.Request {
	req := p.at(name).Request()
	req.Offset = offset
	req.Length = length
	req.Validator = info.Validator
	req.Size = info.Size
	return req
}

func (p Place) stat(t *testing.T, name string) backend.Info {
	t.Helper()
	info, err := p.Backend.Stat(t.Context(), p.at(name))
	if err != nil {
		t.Fatalf("Stat(%q): %v", name, err)
	}
	return info
}

// read opens req and returns the response and the contents of its body. The response is nil if Open fails.
func (p Place) read(t *testing.T, req backend.Request) (*backend.Response, []byte, error) {
	t.Helper()
	r, err := p.Backend.Open(t.Context(), req)
	if err != nil {
		return nil, nil, err
	}
	defer func() { _ = r.Body.Close() }()
	got, err := io.ReadAll(r.Body)
	if err == nil && r.Length != content.UnknownSize && r.Length != int64(len(got)) {
		t.Errorf("%s: the body ends after %d of %d bytes without an error", req.URL, len(got), r.Length)
	}
	return r, got, err
}

// expectFile checks the content of a file without using the backend.
func (p Place) expectFile(t *testing.T, name string, want []byte) {
	t.Helper()
	if got, exists := p.Files.Get(t, name); !exists || !bytes.Equal(got, want) {
		t.Errorf("%q: exists = %v, with %d bytes that are not the %d expected ones", name, exists, len(got), len(want))
	}
}

func (p Place) expectNoFile(t *testing.T, name string) {
	t.Helper()
	if got, exists := p.Files.Get(t, name); exists {
		t.Errorf("%q exists, with %d bytes", name, len(got))
	}
}

// Folder implements [Files] for a server that serves a local folder.
type Folder string

// Put implements [Files].
func (f Folder) Put(t *testing.T, name string, content []byte, modified time.Time) {
	t.Helper()
	path := filepath.Join(string(f), name)
	must(t, os.MkdirAll(filepath.Dir(path), 0o755))
	must(t, os.WriteFile(path, content, 0o644))
	must(t, os.Chtimes(path, modified, modified))
}

// Get implements [Files].
func (f Folder) Get(t *testing.T, name string) ([]byte, bool) {
	t.Helper()
	got, err := os.ReadFile(filepath.Join(string(f), name))
	if os.IsNotExist(err) {
		return nil, false
	}
	must(t, err)
	return got, true
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
