package chaos

import (
	"context"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/chaos/nodes"
)

// seededTree is a source folder and its content by path.
type seededTree struct {
	t      *testing.T
	dice   *rand.Rand
	folder string
	files  map[string]string
}

func (s *seededTree) write(path, content string, modified time.Time) {
	s.t.Helper()
	name := filepath.Join(s.folder, path)
	err := os.MkdirAll(filepath.Dir(name), 0o700)
	if err == nil {
		err = os.WriteFile(name, []byte(content), 0o600)
	}
	if err == nil {
		err = os.Chtimes(name, modified, modified)
	}
	if err != nil {
		s.t.Fatal(err)
	}
	s.files[path] = content
}

// change removes a tenth of the files and adds new ones. It also rewrites a tenth of the files with
// different content of the same size and an older modification time. It returns the paths that were
// written and the paths that were removed.
func (s *seededTree) change(round, add int) (written, removed []string) {
	for _, path := range slices.Sorted(maps.Keys(s.files)) {
		switch s.dice.IntN(10) {
		case 0:
			if err := os.Remove(filepath.Join(s.folder, path)); err != nil {
				s.t.Fatal(err)
			}
			delete(s.files, path)
			removed = append(removed, path)
		case 1:
			written = append(written, path)
		}
	}
	for i := range add {
		written = append(written, fmt.Sprintf("d%d/e %d/f%d-%d", s.dice.IntN(8), s.dice.IntN(4), round, i))
	}
	for _, path := range written {
		s.write(path, fmt.Sprintf("%s %016x", path, s.dice.Uint64()), time.Now().Add(-time.Duration(round)*time.Hour))
	}
	return written, removed
}

// readTree returns the content of all files below a folder.
func readTree(t *testing.T, folder string) map[string]string {
	t.Helper()
	found := map[string]string{}
	root := os.DirFS(folder)
	err := fs.WalkDir(root, ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := fs.ReadFile(root, path)
		found[path] = string(content)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

// differences returns the first paths in which two trees differ.
func differences(got, want map[string]string) (paths []string) {
	all := maps.Clone(got)
	maps.Copy(all, want)
	for _, path := range slices.Sorted(maps.Keys(all)) {
		if got[path] != want[path] && len(paths) < 10 {
			paths = append(paths, path)
		}
	}
	return paths
}

// TestSyncOutlivesItsNodes changes a seeded tree, syncs it with --delete, and kills two of three
// nodes while files are copied or deleted. A successful run leaves equal trees and keeps files that
// it did not create; a run in which a file fails deletes nothing.
func TestSyncOutlivesItsNodes(t *testing.T) {
	if os.Getenv("GODWIT_TEST_LONG") != "1" {
		t.Skip("long: set GODWIT_TEST_LONG=1")
	}
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), 3*patience)
	defer cancel()
	c, _ := threeNodes(ctx, t)
	var servers []string
	for _, n := range c.Nodes() {
		servers = append(servers, n.URL())
	}
	dice := rand.New(rand.NewPCG(7, 1))
	source := &seededTree{t, dice, filepath.Join(c.Files(), "source"), map[string]string{}}
	foreign := &seededTree{t, dice, filepath.Join(c.Files(), "destination"), map[string]string{}}
	foreign.write("d1/foreign", "not written by the sync", time.Now())
	args := []string{"sync", source.folder, foreign.folder, "--delete", "--max-delete", "off", "--server", strings.Join(servers, ",")}
	for round := 1; round <= 3; round++ {
		written, removed := source.change(round, 2400/(round*round))
		trigger := written[dice.IntN(len(written)/4)]
		if round == 3 {
			trigger = removed[0]
		}
		command := start(t, environment(t), args...)
		for ; !command.Ended() && ctx.Err() == nil; _ = nodes.Idle(ctx, time.Millisecond) {
			if content, _ := os.ReadFile(filepath.Join(foreign.folder, trigger)); string(content) == source.files[trigger] {
				break
			}
		}
		victims := c.Live()[:2]
		late := command.Ended()
		for _, n := range victims {
			n.Kill()
		}
		result := wait(t, command)
		want := maps.Clone(source.files)
		maps.Copy(want, foreign.files)
		if wrong := differences(readTree(t, foreign.folder), want); result.code != 0 || len(wrong) > 0 {
			t.Fatalf("round %d: %+v; the trees differ in %q\n%s", round, result, wrong, c.Tails())
		}
		t.Logf("round %d, ended before the kills: %v; %s", round, late, result.stdout)
		if err := c.Each(ctx, victims, (*nodes.Node).Start); err != nil {
			t.Fatal(err)
		}
	}
	want := readTree(t, foreign.folder)
	source.change(4, 10)
	maps.Copy(want, source.files)
	source.write("d0/damaged", "does not have its checksum", time.Now())
	sums := filepath.Join(t.TempDir(), "SHA256SUMS")
	if err := os.WriteFile(sums, []byte(strings.Repeat("0", 64)+"  d0/damaged\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	result := godwit(t, environment(t), append(args, "--checksum-file", sums)...)
	if wrong := differences(readTree(t, foreign.folder), want); result.code != 7 || len(wrong) > 0 {
		t.Errorf("with a file that fails: %+v; the trees differ in %q", result, wrong)
	}
}
