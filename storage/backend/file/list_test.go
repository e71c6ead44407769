package file

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// slowMount delays the reading of each folder by a millisecond. Paths that end in lost are unavailable once they are open.
type slowMount struct{ lost string }

func (slowMount) HoldsRoot(string) bool { return false }

func (slowMount) Await(context.Context, string, bool) error {
	time.Sleep(time.Millisecond)
	return nil
}

func (m slowMount) Check(path string, _ bool) error {
	if m.lost != "" && strings.HasSuffix(path, m.lost) {
		return &storage.Error{Kind: storage.ErrUnavailable}
	}
	return nil
}

// listSlowly lists root and follows its symlinks. It returns the paths, the virtual time, and the last error.
func listSlowly(t *testing.T, root string, mount slowMount, remote bool) (paths []string, took time.Duration, last error) {
	synctest.Test(t, func(t *testing.T) {
		o, err := New(Config{Roots: []string{root}, Mounts: mount})
		must(t, err)
		o.isRemote = func(string) bool { return remote }
		began := time.Now()
		opts := backend.ListOptions{Recursive: true, FollowLinks: true}
		for entry, err := range o.List(t.Context(), backend.At(place.FileURL(root)+"/"), opts) {
			last = err
			if err == nil {
				paths = append(paths, entry.Path)
			}
		}
		took = time.Since(began)
	})
	return paths, took, last
}

func TestRemoteFoldersAreListedConcurrently(t *testing.T) {
	root := t.TempDir()
	var want []string
	for i := range 40 {
		name := fmt.Sprintf("%02d", i)
		must(t, os.MkdirAll(filepath.Join(root, name, "sub"), 0o700))
		must(t, os.WriteFile(filepath.Join(root, name, "sub", "file"), nil, 0o600))
		must(t, os.Symlink("sub", filepath.Join(root, name, "link")))
		must(t, os.Symlink("..", filepath.Join(root, name, "loop")))
		want = append(want, name+"/link/file", name+"/loop", name+"/sub/file")
	}
	took := map[bool]time.Duration{}
	for _, remote := range []bool{false, true} {
		paths, elapsed, err := listSlowly(t, root, slowMount{}, remote)
		if err != nil || !slices.Equal(paths, want) {
			t.Errorf("remote %t: listed %q, %v", remote, paths, err)
		}
		took[remote] = elapsed

		paths, _, err = listSlowly(t, root, slowMount{lost: "/20"}, remote)
		if err == nil || backend.AsError(err).Code != errcode.StoreUnavailable || !slices.Equal(paths, want[:60]) {
			t.Errorf("remote %t, with a lost mount: listed %q, %v", remote, paths, err)
		}
	}
	if took[true] > took[false]/4 {
		t.Errorf("a remote listing took %v, and a local one %v", took[true], took[false])
	}
}
