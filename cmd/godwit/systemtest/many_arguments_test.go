//go:build integration || race

package systemtest

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/net/webdav"

	"godwit/internal/faulttest"
	"godwit/storage/backend/ftp/ftptest"
	"godwit/storage/backend/s3/s3test"
)

func TestRmWithManyArguments(t *testing.T) {
	playSituations(t, []situation{
		{
			name:     "objects in the order of the arguments",
			before:   "s3://one/a/x=1 s3://one/b/x=2 s3://one/c=3 s3://one/d=4",
			commands: "rm s3://one/c s3://one/b/x s3://one/a/x",
			says:     "removed s3://one/c\nremoved s3://one/b/x\nremoved s3://one/a/x\n",
			after:    "s3://one/d=4",
		},
		{name: "missing name", before: "a=1 b=2 c=3", commands: "rm a nope b", code: 7, says: "1 failed; removed 2 files", after: "c=3"},
		{name: "folder", before: "a=1 b=2 d/x=3", commands: "rm a d b", code: 7, says: "use -r", after: "d/x=3"},
		{name: "folder with -r", before: "a=1 b=2 c=3 d/x=3", commands: "rm -r --yes a d b", says: "3 files", after: "c=3"},
		{name: "repeated name", before: "a=1 b=2 c=3", commands: "rm a b a", says: "removed 3 files", after: "c=3"},
		{name: "nested", before: "d/x=1 d/y=2 c=3", commands: "rm -r --yes d/x d/y d", after: "c=3"},
		{name: "equal base names", before: "a/x=1 b/x=2 x=3", commands: "rm a/x b/x", after: "a/ b/ x=3"},
		{name: "symlinks", before: "d/x=1 d/y=2 l->d m->nowhere", commands: "rm l/x l m", says: "removed 3 files", after: "d/y=2"},
		{name: "two buckets and a file", before: "s3://one/x=1 s3://two/x=2 x=3 y=4", commands: "rm s3://one/x s3://two/x x", after: "y=4"},
		{name: "object beside a prefix", before: "s3://one/d=1 s3://one/d/x=2 s3://one/e=3", commands: "rm s3://one/d s3://one/e", after: "s3://one/d/x=2"},
		{
			name:     "keys that are no clean paths",
			before:   "s3://one/a//x=1 s3://one/a/./y=2 s3://one/a/x=3 s3://one/a/y=4 s3://one/b=5",
			commands: "rm s3://one/b s3://one/a//x s3://one/a/./y",
			after:    "s3://one/a/x=3 s3://one/a/y=4",
		},
		{name: "dry run", before: "a=1 b=2", commands: "rm --dry-run a b", says: "would remove 2 files"},
		{name: "no consent", before: "a=1 b=2", commands: "rm -r a b", code: 2, says: "use --yes"},
		{name: "filter", before: "a=1 b=2", commands: "rm --min-age 1d a b", code: 2, says: "filters cannot be used"},
	})
}

// The first lookup is answered only once the last one has arrived.
func TestRmLooksUpObjectsTogether(t *testing.T) {
	const count = 8
	w := newCopyWorld(t)
	args := []string{"rm"}
	for i := range count {
		w.putObject(fmt.Sprint("one/d", i, "/x"), []byte("1"), http.Header{})
		args = append(args, fmt.Sprint("s3://one/d", i, "/x"))
	}
	var calls atomic.Int32
	all := make(chan struct{})
	w.s3.SetFaults(faulttest.Optional(t, func(s3test.Call) s3test.Fault {
		if calls.Add(1) == count {
			close(all)
		}
		select {
		case <-all:
		case <-t.Context().Done():
		}
		return s3test.Fault{}
	}))
	w.godwit(t, 0, args...)
	w.wantObjects(t)
}

func TestRmListsTheFolderOfManyArgumentsOnce(t *testing.T) {
	w := newCopyWorld(t)
	root := t.TempDir()
	writeFiles(t, root, map[string]string{"a": "1", "b c": "2", "locked": "3", "other": "4"})
	server := ftptest.New(t, root)
	var listings, logins atomic.Int32
	server.Refuse = func(command, argument string) string {
		switch {
		case command == "MLSD", command == "LIST":
			listings.Add(1)
		case command == "DELE" && strings.HasSuffix(argument, "locked"):
			return "550 On hold"
		}
		return ""
	}
	server.Rewrite(func(reply string) string {
		if !strings.HasPrefix(reply, "530") {
			return reply
		}
		logins.Add(1)
		return "530 Login incorrect"
	})
	at := func(password, name string) string {
		return "ftp://" + ftptest.User + ":" + password + "@" + server.Addr + "/" + name
	}
	remove := func(code int, password string, flags ...string) string {
		return w.godwit(t, code, append([]string{"rm", at(password, "locked"), at(password, "b c"), at(password, "a")}, flags...)...)
	}
	remove(3, "wrong")
	if logins.Load() != 1 {
		t.Errorf("a wrong password was sent %d times, want once", logins.Load())
	}
	remove(0, ftptest.Password, "--dry-run")
	if listings.Load() != 1 {
		t.Errorf("got %d listings, want 1", listings.Load())
	}
	if out := remove(7, ftptest.Password); !strings.Contains(out, "/locked: ") {
		t.Errorf("the output lacks an error for the locked file:\n%s", out)
	}
	if left := filesIn(t, root); len(left) != 2 {
		t.Errorf("the server has %v, want the locked and the other file", left)
	}
}

func TestCpListsTheMatchesOfAWildcardOnce(t *testing.T) {
	w := newCopyWorld(t)
	root := t.TempDir()
	writeFiles(t, root, map[string]string{"in/a/1": "1", "in/b/2": "2"})
	var listings atomic.Int32
	dav := &webdav.Handler{FileSystem: webdav.Dir(root), LockSystem: webdav.NewMemLS()}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/in/a/" {
			listings.Add(1)
		}
		dav.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	out := t.TempDir()
	w.godwit(t, 0, "cp", "webdav://"+server.Listener.Addr().String()+"/in/**", out+"/")
	if copies := filesIn(t, out); len(copies) != 2 || listings.Load() != 1 {
		t.Errorf("got %v after %d listings of a subfolder, want both files after one", copies, listings.Load())
	}
}

// A shared server often gives a login access to some folders, but not to the one above them.
func TestRmOnWebDAVListsOnlyTheFoldersOfItsArguments(t *testing.T) {
	w := newCopyWorld(t)
	root := t.TempDir()
	writeFiles(t, root, map[string]string{"a/1": "1", "a/2": "2", "b/3": "3", "b/other": "4"})
	dav := &webdav.Handler{FileSystem: webdav.Dir(root), LockSystem: webdav.NewMemLS()}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/" {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		dav.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	url := "webdav://" + server.Listener.Addr().String()
	w.godwit(t, 0, "rm", url+"/a/1", url+"/a/2", url+"/b/3")
	if left := filesIn(t, root); len(left) != 1 {
		t.Errorf("the server has %v, want only the other file", left)
	}
}

// After the first removal, which tests the login, each is answered only once the last one has arrived.
func TestRmUsesMoreFTPConnectionsOnRequest(t *testing.T) {
	const connections = 12
	w := newCopyWorld(t)
	root := t.TempDir()
	server := ftptest.New(t, root)
	args := []string{"rm", fmt.Sprint("--connections=", connections)}
	for i := range connections + 1 {
		writeFiles(t, root, map[string]string{fmt.Sprint(i): "1"})
		args = append(args, fmt.Sprint("ftp://", ftptest.User, ":", ftptest.Password, "@", server.Addr, "/", i))
	}
	var removals atomic.Int32
	all := make(chan struct{})
	server.Refuse = faulttest.Optional(t, func(command, _ string) string {
		if command != "DELE" {
			return ""
		}
		switch removals.Add(1) {
		case 1:
			return ""
		case connections + 1:
			close(all)
		}
		select {
		case <-all:
			return ""
		case <-time.After(20 * time.Second):
			return "550 Too few connections"
		}
	})
	w.godwit(t, 0, args...)
}

func TestCpOfManyFoldersAfterAFailure(t *testing.T) {
	w := newCopyWorld(t)
	root := t.TempDir()
	t.Chdir(root)
	writeFiles(t, root, map[string]string{"a/1": "a", "b/s/2": "b", "b/s/3": "b", "o/s/2": "other"})
	w.godwit(t, 7, "cp", "-r", "a/", "b/", "o/")
	if err := os.RemoveAll("o/s"); err != nil {
		t.Fatal(err)
	}
	if out := w.godwit(t, 0, "cp", "-r", "a/", "b/", "o/"); strings.Contains(out, "warning") {
		t.Errorf("want no warning, because the destination is not empty:\n%s", out)
	}
}

func TestCpWithManyFolders(t *testing.T) {
	const sources = "a/1=a b/2=b c/3=c"
	playSituations(t, []situation{
		{name: "separate names", before: sources + " o/x=x", commands: "cp -r a/ b/ c/ o/", after: sources + " o/1=a o/2=b o/3=c o/x=x"},
		{name: "to a bucket", before: sources, commands: "cp -r a/ b/ c/ s3://one/", after: sources + " s3://one/1=a s3://one/2=b s3://one/3=c"},
		{name: "again", before: sources, commands: "cp -r a/ b/ c/ o/; cp -r a/ b/ c/ o/", after: sources + " o/1=a o/2=b o/3=c"},
		{name: "missing folder", before: sources, commands: "cp -r a/ nope/ c/ o/", code: 7, says: "nope", after: sources + " o/1=a o/3=c"},
		{name: "other file in DST", before: sources + " o/2=x", commands: "cp -r a/ b/ c/ o/", code: 7, after: sources + " o/1=a o/2=x o/3=c"},
		{name: "repeated empty folder", before: "a/1=a e/", commands: "cp -r a/ e/ e/. e/ o/", after: "a/1=a e/ o/1=a"},
		{name: "empty subfolders", before: "a/x/ b/y/ c/y/", commands: "cp -r a/ b/ c/ o/", after: "a/x/ b/y/ c/y/ o/x/ o/y/"},
		{name: "equal base names", before: "a/1=a b/x=b c/x=c", commands: "cp -r a/ b/ c/ o/", code: 2, says: "same destination"},
		{name: "nested", before: "a/1=a b/s/2=b", commands: "cp -r a/ b/ b/s/ o/", after: "a/1=a b/s/2=b o/1=a o/2=b o/s/2=b"},
		{name: "file and folder", before: "a/1=a b/x=b c/x/y=c", commands: "cp -r a/ b/ c/ o/", code: 7, after: "a/1=a b/x=b c/x/y=c o/1=a o/x=b"},
		{name: "source in DST", before: "a/1=a b/s/2=b o/s/3=c", commands: "cp -r a/ b/ o/s/ o/", after: "a/1=a b/s/2=b o/1=a o/2=b o/3=c o/s/2=b o/s/3=c"},
		{name: "extra files in JSON", before: "a/1=a b/2=b", commands: "cp -r -o json a/ b/ o/", says: `"extra": 1`, after: "a/1=a b/2=b o/1=a o/2=b"},
	})
}

func TestCpReportsManyFoldersInOrder(t *testing.T) {
	w := newCopyWorld(t)
	root := t.TempDir()
	args := []string{"cp", "-r"}
	var want []string
	for i := range 20 {
		count := 21 - i // so that later folders finish first
		files := map[string]string{}
		for n := range count {
			files[fmt.Sprint(i, "/", i, "-", n)] = "1"
		}
		writeFiles(t, root, files)
		args = append(args, fmt.Sprint(root, "/", i, "/"))
		want = append(want, fmt.Sprint(count, " new"))
	}
	out := w.godwit(t, 0, append(args, filepath.Join(root, "out")+"/")...)
	lines := strings.Split(strings.TrimSpace(out), "\n")
	if !slices.EqualFunc(lines, want, strings.Contains) {
		t.Errorf("want one line for each of %q, got:\n%s", want, out)
	}
	if copies, _ := os.ReadDir(filepath.Join(root, "out")); len(copies) != 230 {
		t.Errorf("got %d copies, want 230", len(copies))
	}
	if left := w.godwit(t, 0, "sync", "ls"); strings.Contains(left, "cp-") {
		t.Errorf("syncs are left:\n%s", left)
	}
}
