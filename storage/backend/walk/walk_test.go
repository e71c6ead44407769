package walk

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	_ "godwit/internal/seedtest"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

// treeOf returns a tree of files whose folders are read in random order, and records the reads.
func treeOf(files []string, reads *[]string) Tree {
	return Tree{ReadDir: func(_ context.Context, dir string, add func(backend.Info) error) error {
		*reads = append(*reads, dir)
		type entry struct {
			name  string
			isDir bool
		}
		entries := map[entry]bool{}
		for _, file := range files {
			if rest, below := strings.CutPrefix(file, dir); below {
				name, _, isDir := strings.Cut(rest, "/")
				entries[entry{name, isDir}] = true
			}
		}
		for e := range maps.Keys(entries) {
			if err := add(backend.Info{Path: e.name, Dir: e.isDir}); err != nil {
				return err
			}
		}
		return nil
	}}
}

// lines returns the paths of a listing, with the codes of its errors.
func lines(listing iter.Seq2[backend.Info, error]) []string {
	var found []string
	for entry, err := range listing {
		if e, ok := errors.AsType[*errcode.Error](err); ok {
			entry.Path += "!" + string(e.Code)
		}
		found = append(found, entry.Path)
	}
	return found
}

func expect(t *testing.T, listing iter.Seq2[backend.Info, error], want ...string) {
	t.Helper()
	if got := lines(listing); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

var recursive = backend.ListOptions{Recursive: true}

func TestTreeIsInByteOrderAndResumes(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		path := rapid.StringMatching(`[ab][-.0]?(/[ab][-.0]?){0,3}`)
		files := rapid.SliceOfDistinct(path, rapid.ID).Draw(t, "files")
		after := rapid.OneOf(rapid.Just(""), path, rapid.StringMatching(`[ab]/`)).Draw(t, "after")
		var reads []string
		got := lines(treeOf(files, &reads).List(t.Context(), backend.ListOptions{Recursive: true, After: after}))
		want := slices.DeleteFunc(slices.Sorted(slices.Values(files)), func(file string) bool { return file <= after })
		if !slices.Equal(got, want) {
			t.Fatalf("got %q, want %q", got, want)
		}
		for _, dir := range reads {
			isLoopProbe := strings.Count(dir, "/") >= loopRepeats
			if dir < after && !strings.HasPrefix(after, dir) && !isLoopProbe {
				t.Fatalf("%q was read", dir)
			}
		}
	})
}

func TestTreeLeavesOutTemporaryAndSkippedEntries(t *testing.T) {
	var reads []string
	tree := treeOf([]string{"a/b", "a.txt", "state/key", ".a.1.godwit-part", "a/.b.1.godwit-journal", "notes.godwit-part"}, &reads)
	opts := backend.ListOptions{Skip: func(path string) bool { return path == "state/" }}
	expect(t, tree.List(t.Context(), opts), "a.txt", "a/", "notes.godwit-part")
	opts.Recursive = true
	expect(t, tree.List(t.Context(), opts), "a.txt", "a/b", "notes.godwit-part")
	if slices.Contains(reads, "state/") {
		t.Error("a skipped folder was read")
	}
}

func TestUnsafeNamesAreErrors(t *testing.T) {
	tree := Tree{ReadDir: func(_ context.Context, dir string, add func(backend.Info) error) error {
		if dir != "" {
			t.Errorf("%q was read", dir)
			return nil
		}
		return errors.Join(add(backend.Info{Path: "..", Dir: true}), add(backend.Info{Path: "/etc/passwd"}),
			add(backend.Info{Path: "a/b"}), add(backend.Info{Path: "c\x00"}), add(backend.Info{Path: "d\n"}), add(backend.Info{Path: "d\n"}))
	}}
	expect(t, tree.List(t.Context(), recursive), "../!list.name", "/etc/passwd!list.name", "a/b!list.name", "c\x00!list.name", "d\n")
}

func TestFailedFolders(t *testing.T) {
	for _, tc := range []struct {
		name, dir string
		code      errcode.Code
		failures  int
		want      []string
	}{
		{"denied", "b/", errcode.Status, 1, []string{"a", "b/!http.status", "c"}},
		{"missing root", "", errcode.SourceMissing, 1, []string{"!source.not_found"}},
		{"cut twice", "b/", errcode.Reset, 2, []string{"a", "b/x", "c"}},
		{"always cut", "b/", errcode.Reset, attempts, []string{"a", "!net.reset"}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				whole := treeOf([]string{"a", "b/x", "c"}, new([]string))
				tree := Tree{ReadDir: func(ctx context.Context, dir string, add func(backend.Info) error) error {
					if dir == tc.dir && tc.failures > 0 {
						tc.failures--
						return errors.Join(add(backend.Info{Path: "partial"}), errcode.Errorf(tc.code, "failed"))
					}
					return whole.ReadDir(ctx, dir, add)
				}}
				expect(t, tree.List(t.Context(), recursive), tc.want...)
			})
		})
	}
}

func TestLoopsEndButRepetitiveTreesAreListed(t *testing.T) {
	loops := Tree{ReadDir: func(_ context.Context, _ string, add func(backend.Info) error) error {
		return errors.Join(add(backend.Info{Path: "a", Dir: true}), add(backend.Info{Path: "b", Dir: true}), add(backend.Info{Path: "f"}))
	}}
	expect(t, loops.List(t.Context(), recursive), "a/!list.failed", "b/!list.failed", "f")

	endless := Tree{ReadDir: func(_ context.Context, _ string, add func(backend.Info) error) error {
		return add(backend.Info{Path: "a", Dir: true})
	}}
	expect(t, endless.List(t.Context(), recursive), strings.Repeat("a/", maxDepth+1)+"!list.failed")

	var files []string
	for depth := range 20 {
		files = append(files, strings.Repeat("d/", 19-depth)+"f")
	}
	expect(t, treeOf(files, new([]string)).List(t.Context(), recursive), files...)
}

func TestEndlessTreeThatBranches(t *testing.T) {
	for _, longestPath := range []int{200, 1 << 20} {
		reads := 0
		tree := Tree{ReadDir: func(_ context.Context, dir string, add func(backend.Info) error) error {
			reads++
			if reads > 2*maxDepth {
				t.Fatal("the listing goes on")
			}
			if len(dir) > longestPath {
				return errcode.Errorf(errcode.Status, "the path is too long")
			}
			name := fmt.Sprint(strings.Count(dir, "/"))
			return errors.Join(add(backend.Info{Path: "a" + name, Dir: true}), add(backend.Info{Path: "b" + name, Dir: true}))
		}}
		got := lines(tree.List(t.Context(), recursive))
		if len(got) != maxDeepFailures+1 || got[maxDeepFailures] != "!list.failed" {
			t.Errorf("%d lines, the last is %.50q", len(got), got[len(got)-1])
		}
	}
}

func TestCanceledListingIsAnError(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var last error
	for _, last = range treeOf([]string{"a", "b"}, new([]string)).List(ctx, recursive) {
		cancel()
	}
	if !errors.Is(last, context.Canceled) {
		t.Errorf("the listing ended with %v", last)
	}
}

func TestSorterSpills(t *testing.T) {
	const n = 2000
	entry := func(i int) item {
		return item{Info: backend.Info{Path: fmt.Sprintf("%04d\xff", i), Size: int64(i % 2), ModTime: time.Unix(int64(i), 5).UTC()}, Unsafe: i%3 == 0}
	}
	s := &sorter{limit: 100 * itemOverhead}
	defer s.close()
	for i := range 2 * n {
		if err := s.add(entry(i * 7 % n)); err != nil || s.held > s.limit {
			t.Fatalf("%d bytes are held: %v", s.held, err)
		}
	}
	if err := s.finish(); err != nil {
		t.Fatal(err)
	}
	i := 0
	for got, err := range s.sorted() {
		if err != nil || !reflect.DeepEqual(got, entry(i)) {
			t.Fatalf("entry %d is %+v: %v", i, got, err)
		}
		i++
	}
	if i != n || len(s.runs) < 2 {
		t.Errorf("%d entries from %d runs", i, len(s.runs))
	}
}

func keysOf(paths ...string) Keys {
	return func(_ context.Context, after string) iter.Seq2[backend.Info, error] {
		return func(yield func(backend.Info, error) bool) {
			for _, path := range paths[slices.Index(paths, after)+1:] {
				if !yield(backend.Info{Path: path, Dir: strings.HasSuffix(path, "/")}, nil) {
					return
				}
			}
		}
	}
}

func TestKeys(t *testing.T) {
	expect(t, keysOf("../x", "/y", "a", "a", "b/", "b//c", "b/c").List(t.Context(), recursive),
		"../x!list.name", "/y!list.name", "a", "b//c!list.name", "b/c")
	expect(t, keysOf("d", "b", "c", "a").List(t.Context(), backend.ListOptions{After: "b"}), "c", "d")
	expect(t, keysOf("a", "s/x/y", "t").List(t.Context(), backend.ListOptions{Skip: func(path string) bool { return path == "s/" }}), "a", "t")

	var sorted []string
	for i := range lookahead {
		sorted = append(sorted, fmt.Sprintf("a/%04d", i))
	}
	late := keysOf(append(slices.Clone(sorted), "a.txt")...)
	expect(t, late.List(t.Context(), recursive), append(sorted, "!list.unsorted")...)
	expect(t, late.List(t.Context(), backend.ListOptions{SortFirst: true}), append([]string{"a.txt"}, sorted...)...)
}
