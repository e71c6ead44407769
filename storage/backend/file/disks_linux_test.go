package file

import (
	"os"
	"path/filepath"
	"testing"

	"godwit/storage/backend"
	"godwit/storage/storagetest"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

func TestMountPoint(t *testing.T) {
	disk := storagetest.SmallDisk(t)
	elsewhere := t.TempDir()
	link := filepath.Join(elsewhere, "link")
	if err := os.Symlink(disk, link); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		cfg        Config
		path, want string
	}{
		"a folder that is still missing": {Config{}, disk + "/a/b/", disk},
		"the mount point itself":         {Config{}, disk + "/", disk},
		"through a link":                 {Config{}, link + "/a", disk},
		"a disk below a root":            {Config{Roots: []string{filepath.Dir(disk)}}, disk + "/a", disk},
		"the disk of a root":             {Config{Roots: []string{link}}, link + "/a", ""},
		"the disk of the data folder":    {Config{DataDir: link}, disk + "/a", ""},
	} {
		files, err := New(c.cfg)
		if err != nil {
			t.Fatal(err)
		}
		if got := files.DiskOf(c.path).MountPoint; got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestCallsNeedTheirDisk(t *testing.T) {
	folder := t.TempDir()
	files, err := New(Config{})
	if err != nil {
		t.Fatal(err)
	}
	for _, point := range []string{folder, folder + "/removed"} {
		at := backend.At(place.FileURL(point + "/to/a"))
		at.Disk = backend.Disk{Disk: request.Disk{MountPoint: point}, Code: errcode.SourceUnmounted}
		bound, _ := files.Bind(at, backend.Guard{})
		b := bound.(*Backend)
		errs := map[string]error{"remove": b.Remove(t.Context(), at), "unlink": b.Unlink(t.Context(), at), "mkdir": b.MakeFolder(t.Context(), at)}
		_, errs["stat"] = b.Stat(t.Context(), at)
		_, errs["open"] = b.Open(t.Context(), at.Request())
		_, errs["begin"] = b.Begin(t.Context(), at, backend.BeginOptions{Token: "t"})
		_, errs["put"] = b.Put(t.Context(), at, []byte{}, backend.CompleteOptions{Token: "t"})
		_, errs["parts"] = b.ListParts(t.Context(), backend.Upload{Name: at.Name(), ID: partialName("a", "t")})
		for _, err := range b.List(t.Context(), backend.At(place.FileURL(point)+"/"), backend.ListOptions{}) {
			errs["list"] = err
		}
		for _, call := range []string{"remove", "unlink", "mkdir", "stat", "open", "begin", "put", "parts", "list"} {
			if err := errs[call]; err == nil || backend.AsError(err).Code != errcode.SourceUnmounted {
				t.Errorf("%s below %s: got %v", call, point, err)
			}
		}
	}
	if found, err := os.ReadDir(folder); err != nil || len(found) > 0 {
		t.Errorf("the mount point has %v (%v)", found, err)
	}
}
