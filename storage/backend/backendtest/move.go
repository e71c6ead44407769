package backendtest

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/minio/crc64nvme"

	"godwit/internal/speedtest"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/filecopy"
	"godwit/storage/filemove"
	"godwit/transfer/errcode"
)

func (p Place) testRenamer(t *testing.T) {
	renamer := p.Backend.(backend.Renamer)
	last := "rename/first"
	p.Files.Put(t, last, []byte("moved"), longAgo)
	p.Files.Put(t, "rename/to/taken", []byte("kept"), longAgo)
	for _, name := range p.oddNames() {
		name = "rename/to/" + name
		must(t, renamer.Rename(t.Context(), p.at(last), p.at(name)))
		p.expectNoFile(t, last)
		p.expectFile(t, name, []byte("moved"))
		last = name
	}
	expectErrorCode(t, renamer.Rename(t.Context(), p.at(last), p.at("rename/to/taken")), errcode.DestExists)
	p.expectFile(t, "rename/to/taken", []byte("kept"))
	p.expectFile(t, last, []byte("moved"))
	err := renamer.Rename(t.Context(), p.at("rename/missing"), p.at("rename/free"))
	if err == nil || backend.AsError(err).Code.Class() == errcode.Transient {
		t.Errorf("a missing file: got %v, want a permanent error", err)
	}
}

func (p Place) testMover(t *testing.T) {
	at := func(name string) filemove.File { return filemove.File{Backend: p.Backend, At: p.at("mover/" + name)} }
	p.Files.Put(t, "mover/a b/c/file", []byte("moved"), longAgo)
	p.Files.Put(t, "mover/taken/file", []byte("replaced"), longAgo)
	expectErrorCode(t, filemove.Rename(t.Context(), at("a b/"), at("taken/"), true), errcode.NotRenamed)
	expectErrorCode(t, filemove.Rename(t.Context(), at("a b/c/file"), at("taken"), true), errcode.NotRenamed)
	p.expectFile(t, "mover/taken/file", []byte("replaced"))

	must(t, filemove.Rename(t.Context(), at("a b/"), at("new/folder/"), false))
	p.expectNoFile(t, "mover/a b/c/file")
	p.expectFile(t, "mover/new/folder/c/file", []byte("moved"))

	// A server may refuse to replace a file.
	if err := filemove.Rename(t.Context(), at("new/folder/c/file"), at("taken/file"), true); err != nil {
		expectErrorCode(t, err, errcode.NotRenamed)
		p.expectFile(t, "mover/new/folder/c/file", []byte("moved"))
		p.expectFile(t, "mover/taken/file", []byte("replaced"))
		return
	}
	p.expectNoFile(t, "mover/new/folder/c/file")
	p.expectFile(t, "mover/taken/file", []byte("moved"))
}

// testMove checks that the guarantees of package filemove hold for this backend. The test gives all versions of a file
// the same modification time.
func (p Place) testMove(t *testing.T) {
	t.Run("Changed", func(t *testing.T) {
		names := []string{"a b%41.csv"}
		if _, renames := p.Backend.(backend.Renamer); renames && !p.FAT {
			names = append(names, strings.Repeat("n", 240)) // too long to be set aside
		}
		for i, name := range names {
			folder := fmt.Sprintf("changed%d/", i)
			old := p.copied(t, folder+name, "old")
			current := p.copied(t, folder+name, "new")
			expectErrorCode(t, filemove.Remove(t.Context(), old), errcode.SourceChanged)
			p.expectFile(t, folder+name, []byte("new"))
			must(t, filemove.Remove(t.Context(), current))
			must(t, filemove.Remove(t.Context(), current))
			p.expectContents(t, folder)
		}
	})
	t.Run("Archive", func(t *testing.T) {
		for _, text := range []string{"one", "two", "one", "six"} {
			must(t, filemove.Archive(t.Context(), p.copied(t, "inbox/a.csv", text), p.target("archive/day/a.csv")))
		}
		p.expectContents(t, "inbox/")
		p.expectContents(t, "archive/day/", "one", "six", "two")
		p.expectFile(t, "archive/day/a.csv", []byte("one"))
	})
	if p.Relay == nil || speedtest.Current() == speedtest.TierLong { // they need hundreds of requests
		t.Run("Interrupted", p.testInterruptedMove)
		t.Run("Raced", p.testRacedMove)
	}
	t.Run("Aliases", func(t *testing.T) {
		ctx := t.Context()
		var probe filemove.Probe
		p.Files.Put(t, "alias/a/f", []byte("one"), longAgo)
		p.Files.Put(t, "alias/b/f", []byte("one"), longAgo)
		for _, other := range []string{"alias/a/", "alias/a/below/", "alias/"} {
			expectErrorCode(t, probe.CheckApart(ctx, p.file("alias/a/"), p.target(other)), errcode.DestInvalid)
		}
		expectErrorCode(t, probe.CheckDistinct(ctx, p.file("alias/a/f"), p.target("alias/a/f")), errcode.DestInvalid)
		must(t, probe.CheckApart(ctx, p.file("alias/a/"), p.target("alias/b/")))
		must(t, probe.CheckDistinct(ctx, p.file("alias/a/f"), p.target("alias/b/f")))
		p.expectNoFile(t, "alias/a/.godwit-probe-move")
		p.expectNoFile(t, "alias/b/.godwit-probe-move")
	})
}

// testInterruptedMove checks that a move recovers from losing the lease at each of its steps.
func (p Place) testInterruptedMove(t *testing.T) {
	ctx := t.Context()
	g := p.guarded(t)
	for step := 0; ; step++ {
		removed := g.copied(t, "interrupted/removed", "one")
		forgotten := g.copied(t, "interrupted/forgotten", "two")
		archived := g.copied(t, "interrupted/archived", "six")
		archive := fmt.Sprintf("interrupted%d/", step)
		g.set(g.current, step)
		removeErr := filemove.Remove(ctx, removed)
		g.set(g.current, step)
		forgetErr := filemove.Remove(ctx, forgotten)
		g.set(g.current, step)
		archiveErr := filemove.Archive(ctx, archived, g.target(archive+"f"))
		g.set(g.current, -1)
		if step == 0 {
			p.expectContents(t, "interrupted/", "one", "six", "two")
		}

		must(t, filemove.Remove(ctx, removed))
		must(t, filemove.Archive(ctx, archived, g.target(archive+"f")))
		p.expectContents(t, archive, "six")
		for name := range p.contents(t, "interrupted/") {
			if _, aside := filemove.Original(name); aside {
				must(t, second(filemove.Restore(ctx, g.file("interrupted/"+name))))
			}
		}
		if forgetErr != nil {
			p.expectContents(t, "interrupted/", "two")
			p.expectFile(t, "interrupted/forgotten", []byte("two"))
		} else {
			p.expectContents(t, "interrupted/")
		}
		if t.Failed() || (removeErr == nil && archiveErr == nil) {
			return
		}
	}
}

// testRacedMove checks that a move is safe if the source file is overwritten before any one of its steps.
func (p Place) testRacedMove(t *testing.T) {
	const name = "raced/f"
	if _, renames := p.Backend.(backend.Renamer); !renames {
		p.Files.Put(t, name, []byte("any"), longAgo)
		remover, ok := p.Backend.(backend.VersionRemover)
		if !ok || !errors.Is(remover.RemoveVersion(t.Context(), p.at(name), "other"), storage.ErrMismatch) {
			t.Skip("the server has neither renames nor conditional deletions")
		}
	}
	g := p.guarded(t)
	for step := 1; ; step++ {
		src := g.copied(t, name, "old")
		checks := 0
		g.onLease = func() {
			checks++
			if checks == step {
				p.Files.Put(t, name, []byte("newer"), longAgo)
			}
		}
		if err := filemove.Remove(t.Context(), src); err != nil {
			expectErrorCode(t, err, errcode.SourceChanged)
		}
		if checks < step {
			return
		}
		p.expectContents(t, "raced/", "newer")
		p.expectFile(t, name, []byte("newer"))
	}
}

func (p Place) file(name string) filemove.File {
	return filemove.File{Backend: p.Backend, At: p.at(name)}
}

func (p Place) target(name string) filecopy.Target {
	return filecopy.Target{Backend: p.Backend, At: p.at(name), CompleteOptions: backend.CompleteOptions{Token: "move"}}
}

// copied writes a file and returns the record that a successful copy of that file would produce.
func (p Place) copied(t *testing.T, name, text string) filemove.Copied {
	t.Helper()
	p.Files.Put(t, name, []byte(text), longAgo)
	return filemove.Copied{
		File:     p.file(name),
		Version:  p.stat(t, name).Validator.Version(int64(len(text))),
		CRC64:    crc64nvme.Checksum([]byte(text)),
		HasCRC64: true,
	}
}

// contents lists a folder and returns the content of each file, keyed by path.
func (p Place) contents(t *testing.T, folder string) map[string]string {
	t.Helper()
	files := map[string]string{}
	for info, err := range p.Backend.(backend.Lister).List(t.Context(), p.at(folder), backend.ListOptions{}) {
		if errcode.IsMissing(err) {
			break
		}
		must(t, err)
		text, _ := p.Files.Get(t, folder+info.Path)
		files[info.Path] = string(text)
	}
	return files
}

func (p Place) expectContents(t *testing.T, folder string, sorted ...string) {
	t.Helper()
	if files := p.contents(t, folder); !slices.Equal(slices.Sorted(maps.Values(files)), sorted) {
		t.Errorf("%s has %.40q, want the contents %q", folder, files, sorted)
	}
}

func expectErrorCode(t *testing.T, err error, code errcode.Code) {
	t.Helper()
	if err == nil || backend.AsError(err).Code != code {
		t.Errorf("got %v, want %s", err, code)
	}
}
