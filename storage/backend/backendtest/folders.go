package backendtest

import (
	"iter"
	"slices"
	"strings"
	"testing"

	"godwit/storage/backend"
	"godwit/storage/backend/walk"
)

// tree holds test paths whose bytewise order differs from both locale order and the order of a directory walk that
// sorts each folder by name.
var tree = []string{"C", "a-b", "a.b", "a/b", "a/c/d", "a0", "b/a", "empty"}

func (p Place) testLister(t *testing.T) {
	files := slices.Clone(tree)
	for _, name := range p.oddNames() {
		files = append(files, "odd/"+name)
	}
	slices.Sort(files)
	var top []string
	for _, name := range files {
		p.Files.Put(t, "list/"+name, listedContent(name), longAgo)
		if folder, _, nested := strings.Cut(name, "/"); nested {
			name = folder + "/"
		}
		top = append(top, name)
	}
	p.Files.Put(t, "list-outside", nil, longAgo)
	p.Files.Put(t, "list/a/.b.token.godwit-part", nil, longAgo)
	for recursive, all := range map[bool][]string{true: files, false: slices.Compact(top)} {
		for _, after := range []string{"", "a", "a.b", "a/", "a/b", "a/c", "odd/a+b", "zz"} {
			want := slices.DeleteFunc(slices.Clone(all), func(path string) bool { return path <= after })
			opts := backend.ListOptions{Recursive: recursive, After: after}
			if got := p.list(t, opts); !slices.Equal(got, want) {
				t.Errorf("List(%+v):\n got %q\nwant %q", opts, got, want)
			}
		}
	}

	entries := p.Backend.(backend.Lister).List(t.Context(), p.at("list/"), backend.ListOptions{Recursive: true})
	for _, err := range entries {
		if err != nil {
			t.Error(err)
		}
		break // the backend must remain usable
	}
	p.stat(t, "list/C")
	p.checkPlaces(t)
	if p.Relay != nil {
		p.checkCutListings(t, files)
	}
}

// checkPlaces checks the results of listing URLs that refer to a folder, a file or a nonexistent path.
func (p Place) checkPlaces(t *testing.T) {
	backends := &backend.Resolver{}
	backends.Register(Unguarded(p.Backend), p.Root.Scheme().Name)
	for name, want := range map[string]string{
		"list/b":        "a",
		"list/a.b":      "a.b",
		"list/a/b":      "b",
		"list/missing":  "!source.not_found",
		"list/missing/": "!source.not_found",
		"lis":           "!source.not_found",
	} {
		if got := Paths(walk.Place(t.Context(), backends, p.at(name), backend.ListOptions{})); !slices.Equal(got, []string{want}) {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

// Paths returns the paths in a listing. If an entry has an error, "!" and the error code are appended to its path.
func Paths(listing iter.Seq2[backend.Info, error]) (paths []string) {
	for info, err := range listing {
		if err != nil {
			info.Path += "!" + string(backend.AsError(err).Code)
		}
		paths = append(paths, info.Path)
	}
	return paths
}

func listedContent(name string) []byte {
	if name == "empty" {
		return nil
	}
	return []byte(name)
}

// list returns the paths in a listing and checks each entry's Size and Dir fields.
func (p Place) list(t *testing.T, opts backend.ListOptions) (paths []string) {
	t.Helper()
	for info, err := range p.Backend.(backend.Lister).List(t.Context(), p.at("list/"), opts) {
		must(t, err)
		wrongSize := !info.Dir && info.Size >= 0 && info.Size != int64(len(listedContent(info.Path)))
		if wrongSize || info.Dir != strings.HasSuffix(info.Path, "/") {
			t.Errorf("List(%+v) yields %+v", opts, info)
		}
		paths = append(paths, info.Path)
	}
	return paths
}

// checkCutListings drops the connection during a listing and checks that the listing is either complete or ends with an
// error.
func (p Place) checkCutListings(t *testing.T, want []string) {
	for _, budget := range []int64{100, 700, 1500, 2500, 4000} {
		var got []string
		var failure error
		p.Relay.CutAfter(budget)
		for info, err := range p.Backend.(backend.Lister).List(t.Context(), p.at("list/"), backend.ListOptions{Recursive: true}) {
			failure = err
			if err != nil {
				break
			}
			got = append(got, info.Path)
		}
		p.Relay.CutAfter(-1)
		if len(got) > len(want) || !slices.Equal(got, want[:len(got)]) || (failure == nil && len(got) < len(want)) {
			t.Errorf("cut after %d bytes: %q, %v", budget, got, failure)
		}
	}
}

func (p Place) testRemover(t *testing.T) {
	remover := p.Backend.(backend.Remover)
	const kept = "remove/folder/kept"
	p.Files.Put(t, kept, []byte(kept), longAgo)
	// These files must survive. A backend would remove them by mistake if it treated a name as a glob pattern or
	// unescaped it twice.
	bystanders := []string{"remove/a", "remove/a b"}
	if !p.FAT {
		bystanders = append(bystanders, "remove/A")
	}
	for _, name := range bystanders {
		p.Files.Put(t, name, []byte(name), longAgo)
	}
	for _, name := range p.oddNames() {
		name = "remove/" + name
		p.Files.Put(t, name, []byte(name), longAgo)
		if err := remover.Remove(t.Context(), p.at(name)); err != nil {
			t.Errorf("Remove(%q): %v", name, err)
		}
		p.expectNoFile(t, name)
	}
	for _, name := range []string{"remove/missing", "remove/missing/file"} {
		if err := remover.Remove(t.Context(), p.at(name)); err != nil {
			t.Errorf("Remove(%q): %v", name, err)
		}
	}
	for _, folder := range []string{"remove/folder", "remove/folder/"} {
		_ = remover.Remove(t.Context(), p.at(folder)) // an error, or a missing key in S3
	}
	for _, name := range append(bystanders, kept) {
		p.expectFile(t, name, []byte(name))
	}
}
