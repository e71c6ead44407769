//go:build integration || race

package systemtest

import (
	"bytes"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/internal/speedtest"
	"godwit/storage/backend/file"
	"godwit/syncs/plan"
)

// fileSizes has a size for each way in which a file is written.
var fileSizes = map[string]int{"empty": 0, "small": 100, "large": plan.LargeFile + 1}

// objectHeaders are the headers that a copy of an object keeps.
var objectHeaders = http.Header{
	"Content-Type":        {"text/plain; charset=iso-8859-1"},
	"Content-Encoding":    {"gzip"},
	"Content-Disposition": {"attachment; filename=\"caf\xe9.txt\""},
	"Content-Language":    {"de, en"},
	"Cache-Control":       {"max-age=60"},
	"Expires":             {"0"},
	"X-Amz-Meta-Owner":    {"=?UTF-8?B?w6Q=?="},
	"X-Amz-Meta-Mtime":    {"1000000000.25"},
}

// succeeds runs a command that must end with exit code 0.
func (w *copyWorld) succeeds(t *testing.T, args ...string) {
	t.Helper()
	var out lockedBuffer
	if code := run(t.Context(), append(args, "--data-dir", w.data), strings.NewReader(""), &out, &out); code != 0 {
		t.Fatalf("%s: exit code %d\n%s", args, code, out.String())
	}
}

func (w *copyWorld) putObject(name string, content []byte, header http.Header) {
	req := httptest.NewRequest(http.MethodPut, "/"+name, bytes.NewReader(content))
	req.Header = header.Clone()
	req.Header.Set("X-Amz-Meta-Godwit-Token", "source")
	w.s3.ServeHTTP(httptest.NewRecorder(), req)
}

func (w *copyWorld) wantHeaders(t *testing.T, name string, want http.Header) {
	t.Helper()
	resp := httptest.NewRecorder()
	w.s3.ServeHTTP(resp, httptest.NewRequest(http.MethodHead, "/"+name, nil))
	for header := range want {
		if got := resp.Header().Get(header); got != want.Get(header) {
			t.Errorf("%s has %s %q, want %q", name, header, got, want.Get(header))
		}
	}
	if resp.Header().Get("X-Amz-Meta-Godwit-Token") == "source" {
		t.Errorf("%s has the token of its source", name)
	}
}

func TestCopiesOfObjectsKeepTheirHeaders(t *testing.T) {
	if speedtest.Fork(t) {
		return
	}
	w := newCopyWorld(t)
	for name, size := range fileSizes {
		w.putObject("src/"+name, make([]byte, size), objectHeaders)
	}
	overridden := objectHeaders.Clone()
	overridden.Set("Cache-Control", "no-store")
	overridden.Set("X-Amz-Meta-Owner", "bob")
	for route, flags := range map[string][]string{"server": nil, "node": {"--limit-rate=100G"}} {
		w.succeeds(t, append([]string{"sync", "s3://src/", "s3://sync/" + route + "/"}, flags...)...)
		for name := range fileSizes {
			w.wantHeaders(t, "sync/"+route+"/"+name, objectHeaders)
			copied := "copy/" + route + "/" + name
			w.succeeds(t, append([]string{
				"cp", "s3://src/" + name, "s3://" + copied, "--part-size=8MiB",
				"--s3-header=cache-control: no-store", "--s3-header=x-amz-meta-owner: bob",
			}, flags...)...)
			w.wantHeaders(t, copied, overridden)
		}
	}
}

func TestOptionsOfObjectsApplyToEveryCopy(t *testing.T) {
	if speedtest.Fork(t) {
		return
	}
	w := newCopyWorld(t)
	folder := t.TempDir()
	for name, size := range fileSizes {
		w.putObject("src/"+name, make([]byte, size), objectHeaders)
		writeSource(t, filepath.Join(folder, name), size, 0o600, time.Unix(1e9, 25e7))
	}
	want := http.Header{
		"Content-Language": {"fr"},
		"Cache-Control":    {""},
		"X-Amz-Meta-Owner": {""},
		"X-Amz-Meta-Mtime": objectHeaders["X-Amz-Meta-Mtime"],
	}
	options := []string{"--s3-header=Content-Language: fr", "--no-metadata"}
	for route, args := range map[string][]string{
		"server": {"sync", "s3://src/"},
		"node":   {"sync", "s3://src/", "--limit-rate=100G"},
		"put":    {"put", folder + "/"},
	} {
		w.succeeds(t, slices.Concat(args, []string{"s3://dst/" + route + "/"}, options)...)
		for name := range fileSizes {
			w.wantHeaders(t, "dst/"+route+"/"+name, want)
		}
	}
	w.succeeds(t, append([]string{"cp", "s3://src/small", "s3://dst/cp"}, options...)...)
	w.wantHeaders(t, "dst/cp", want)
	w.succeeds(t, "put", "-", "s3://dst/stdin", "--s3-header=Content-Language: fr")
	w.wantHeaders(t, "dst/stdin", http.Header{"Content-Language": {"fr"}})
}

func TestRemotesAndWarmSetsKeepHeaders(t *testing.T) {
	speedtest.Full(t)
	if speedtest.Fork(t) {
		return
	}
	w := newCopyWorld(t)
	var list strings.Builder
	for name, size := range fileSizes {
		w.putObject("src/"+name, make([]byte, size), objectHeaders)
		list.WriteString("s3://src/" + name + "\n")
	}
	manifest := filepath.Join(t.TempDir(), "list")
	if err := os.WriteFile(manifest, []byte(list.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	server := serveHere(t, t.TempDir())
	for _, args := range [][]string{
		{"warm", "create", "set", "--manifest", manifest, "--to", "s3://warm/files"},
		{"warm", "run", "set", "--wait"},
	} {
		var out lockedBuffer
		if code := run(t.Context(), append(args, "--server", server), strings.NewReader(""), &out, &out); code != 0 {
			t.Fatalf("%s: exit code %d\n%s", args, code, out.String())
		}
	}
	w.succeeds(t, "remote", "create", "from", "s3://src/")
	w.succeeds(t, "remote", "create", "to", "s3://remote/")
	w.succeeds(t, "sync", "from:", "to:sync/")
	for name := range fileSizes {
		w.succeeds(t, "cp", "from:"+name, "to:copy/")
		for _, folder := range []string{"warm/files/", "remote/sync/", "remote/copy/"} {
			w.wantHeaders(t, folder+name, objectHeaders)
		}
	}
}

func TestBackupsKeepTheirHeaders(t *testing.T) {
	w := newCopyWorld(t)
	w.putObject("bucket/src/replaced", []byte("new content"), http.Header{})
	w.putObject("bucket/dst/replaced", []byte("old"), objectHeaders)
	w.putObject("bucket/dst/deleted", []byte("old"), objectHeaders)
	w.succeeds(t, "sync", "s3://bucket/src/", "s3://bucket/dst/", "--delete=all", "--max-delete=5", "--backup-dir=s3://bucket/old/")
	w.wantHeaders(t, "bucket/old/replaced", objectHeaders)
	w.wantHeaders(t, "bucket/old/deleted", objectHeaders)
}

// asSource converts the flags of a destination to those of a source.
func asSource(flags []string) []string {
	return strings.Fields(strings.ReplaceAll(strings.Join(flags, " "), "--dest-", "--source-"))
}

func writeSource(t *testing.T, path string, size int, mode fs.FileMode, modified time.Time) {
	t.Helper()
	for _, err := range []error{os.WriteFile(path, make([]byte, size), 0o600), os.Chmod(path, mode), os.Chtimes(path, modified, modified)} {
		if err != nil {
			t.Fatal(err)
		}
	}
}

func statCopy(t *testing.T, path ...string) fs.FileInfo {
	t.Helper()
	info, err := os.Stat(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return info
}

func TestModificationTimesTravel(t *testing.T) {
	speedtest.Full(t)
	if speedtest.Fork(t) {
		return
	}
	w := newCopyWorld(t)
	from := t.TempDir()
	modified := time.Unix(1_000_000_000, 123_456_700)
	for name, size := range fileSizes {
		writeSource(t, filepath.Join(from, name), size, 0o644, modified)
	}
	direct := t.TempDir()
	throughS3 := t.TempDir()
	single := t.TempDir()
	server := w.destination(t, "sftp")
	w.succeeds(t, "sync", from, direct)
	w.succeeds(t, "sync", from, "s3://first/")
	w.succeeds(t, "sync", "s3://first/", "s3://second/")
	w.succeeds(t, "sync", "s3://second/", throughS3)
	w.succeeds(t, append([]string{"sync", "s3://second/", server.URL}, server.Flags...)...)
	w.succeeds(t, append([]string{"sync", server.URL, "s3://third/"}, asSource(server.Flags)...)...)
	for name := range fileSizes {
		w.succeeds(t, "put", filepath.Join(from, name), "s3://single/")
		w.succeeds(t, "get", "s3://single/"+name, filepath.Join(single, name), "--remote-time")
		w.wantHeaders(t, "first/"+name, http.Header{"X-Amz-Meta-Mtime": {"1000000000.1234567"}})
		w.wantHeaders(t, "third/"+name, http.Header{"X-Amz-Meta-Mtime": {"1000000000"}})
		for route, folder := range map[string]string{"between folders": direct, "through S3": throughS3, "put and get": single} {
			if got := statCopy(t, folder, name).ModTime(); !got.Equal(modified) {
				t.Errorf("%s: %s has the time %v", route, name, got)
			}
		}
	}

	requests := w.s3.Calls("HeadObject") + w.s3.Calls("GetObject")
	w.succeeds(t, "sync", "s3://second/", throughS3)
	w.succeeds(t, "sync", from, "s3://first/")
	if more := w.s3.Calls("HeadObject") + w.s3.Calls("GetObject") - requests; more != 0 {
		t.Errorf("unchanged runs made %d requests for objects", more)
	}

	w.succeeds(t, "get", "s3://single/small", filepath.Join(single, "plain"))
	if statCopy(t, single, "plain").ModTime().Equal(modified) {
		t.Error("a download has the time of its source without --remote-time")
	}
}

func TestCopiesAreNotMoreOpenThanTheirSources(t *testing.T) {
	speedtest.Full(t)
	if speedtest.Fork(t) {
		return
	}
	w := newCopyWorld(t)
	server := w.destination(t, "sftp")
	modes := map[string]fs.FileMode{"large": 0o400}
	writeSource(t, filepath.Join(server.Folder, "large"), plan.LargeFile+1, 0o400, time.Unix(1e9, 0))
	for _, mode := range []fs.FileMode{0o600, 0o444, 0o750, 0o777} {
		name := fmt.Sprintf("%o", mode)
		modes[name] = mode
		writeSource(t, filepath.Join(server.Folder, name), 100, mode, time.Unix(1e9, 0))
	}
	for source, flags := range map[string][]string{server.Folder + "/": nil, server.URL: asSource(server.Flags)} {
		synced := t.TempDir()
		copied := t.TempDir()
		for _, folder := range []string{synced, copied} {
			writeSource(t, filepath.Join(folder, "600"), 1, 0o666, time.Unix(1, 0))
		}
		w.succeeds(t, append([]string{"sync", source, synced}, flags...)...)
		for _, name := range slices.Sorted(maps.Keys(modes)) {
			w.succeeds(t, append([]string{"cp", source + name, copied + "/", "--if-exists=overwrite"}, flags...)...)
			want := modes[name] &^ file.Umask()
			a := statCopy(t, synced, name).Mode()
			b := statCopy(t, copied, name).Mode()
			if a != want || b != want {
				t.Errorf("%s%s: sync gives %v and cp %v, want %v", source, name, a, b, want)
			}
		}
	}

	other := w.destination(t, "sftp")
	w.succeeds(t, slices.Concat([]string{"sync", server.URL, other.URL}, asSource(server.Flags), other.Flags)...)
	for name, mode := range modes {
		if got := statCopy(t, other.Folder, name).Mode(); got&^mode != 0 {
			t.Errorf("between SFTP servers, %s gets the mode %v", name, got)
		}
	}
}

func TestObjectsFromFileServersGetTheTypeOfTheirNames(t *testing.T) {
	if speedtest.Fork(t) {
		return
	}
	w := newCopyWorld(t)
	server := w.destination(t, "sftp")
	for name, size := range fileSizes {
		writeSource(t, filepath.Join(server.Folder, name+".pdf"), size, 0o644, time.Unix(1e9, 0))
	}
	want := http.Header{"Content-Type": {"application/pdf"}}
	w.succeeds(t, append([]string{"sync", server.URL, "s3://sync/"}, asSource(server.Flags)...)...)
	for name := range fileSizes {
		w.succeeds(t, append([]string{"cp", server.URL + name + ".pdf", "s3://copy/"}, asSource(server.Flags)...)...)
		w.wantHeaders(t, "sync/"+name+".pdf", want)
		w.wantHeaders(t, "copy/"+name+".pdf", want)
	}
}
