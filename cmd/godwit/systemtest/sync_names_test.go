//go:build integration || race

package systemtest

import (
	"bytes"
	"io/fs"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"godwit/internal/speedtest"
	"godwit/storage/backend/placetest"
	"godwit/storage/backend/s3/s3test"
	"godwit/syncs/plan"
	"godwit/transfer/chars"
	"godwit/transfer/place"
)

// oddNames are those of rclone's test FsEncoding that a folder can have, and three that people have. The
// zero byte, the slash, "." and ".." are left out.
var oddNames = []string{
	"\x01\x02\x03\x04\x05\x06\a\b\t\n\v\f\r\x0e\x0f\x10\x11\x12\x13\x14\x15\x16\x17\x18\x19\x1a\x1b\x1c\x1d\x1e\x1f\x7f",
	"!\"#$%&'()*+,-.:;<=>?@[\\]^_`{|}~",
	" leading space", "~leading tilde", "\rleading CR", "\nleading LF", "\tleading HT", "\vleading VT", ".leading dot",
	"trailing space ", "trailing CR\r", "trailing LF\n", "trailing HT\t", "trailing VT\v", "trailing dot.",
	"invalid utf-8\xfe",
	"\u200ephoto.jpg", "caf\xe9", "caf%E9",
}

// holds reports whether a kind of place can have a name.
func holds(kind, name string) bool {
	switch kind {
	case "s3":
		return utf8.ValidString(name)
	case "ftp":
		return !strings.ContainsAny(name, "\r\n")
	}
	return true
}

// godwit runs a command, and fails the test unless it ends with code and its output is safe for a terminal.
func (w *copyWorld) godwit(t *testing.T, code int, args ...string) string {
	t.Helper()
	var out lockedBuffer
	got := run(t.Context(), append(slices.Clip(args), "--data-dir", w.data), strings.NewReader(""), &out, &out)
	if got != code || !chars.Plain(strings.ReplaceAll(out.String(), "\n", "")) {
		t.Fatalf("%q: exit code %d, want %d\n%q", args, got, code, out.String())
	}
	return out.String()
}

// filesIn returns the content of the files below a folder, by path.
func filesIn(t *testing.T, folder string) map[string]string {
	files := map[string]string{}
	err := filepath.WalkDir(folder, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		content, err := os.ReadFile(path)
		files[strings.TrimPrefix(path, folder+"/")] = string(content)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func writeFiles(t *testing.T, folder string, files map[string]string) {
	for path, content := range files {
		if err := os.MkdirAll(filepath.Dir(filepath.Join(folder, path)), 0o700); err != nil {
			t.Fatal(err)
		}
		mustWrite(t, filepath.Join(folder, path), content)
	}
}

func TestOddNamesThereAndBack(t *testing.T) {
	speedtest.Full(t)
	if speedtest.Fork(t) {
		return
	}
	w := newCopyWorld(t)
	w.s3.EscapesKeys = true
	large := strings.Repeat("x", plan.LargeFile+1)
	for _, to := range placetest.Destinations(t, t.TempDir(), w.s3) {
		if to.Kind == "http" {
			continue
		}
		t.Run(to.Kind, func(t *testing.T) {
			source := t.TempDir()
			back := t.TempDir()
			files := map[string]string{"old\x1b": "old", "large\x1b/large\t\xe9": large}
			if to.Kind == "s3" {
				files["large\x1b/large\r"] = large
			}
			for _, name := range oddNames {
				files[name+"/"+name] = name
			}
			writeFiles(t, source, files)
			refused := len(files)
			maps.DeleteFunc(files, func(path, _ string) bool { return !holds(to.Kind, path) })
			refused -= len(files)
			code := 0
			if refused > 0 {
				code = 7
			}
			there := slices.Concat([]string{"sync", source, to.URL + "copy", "--delete", "--backup-dir", to.URL + "backup"}, to.Flags)
			w.godwit(t, code, there...)

			// A name that the place cannot have does not hold back a deletion.
			if err := os.Remove(filepath.Join(source, "old\x1b")); err != nil {
				t.Fatal(err)
			}
			delete(files, "old\x1b")
			out := w.godwit(t, code, there...)
			if !strings.Contains(out, ": 0 new, 0 changed") || !strings.Contains(out, " 1 deleted") || string(to.Get("backup/old\x1b")) != "old" {
				t.Errorf("the second run has not just moved one file to the backup folder:\n%s", out)
			}
			if refused > 0 && !strings.Contains(out, "rename or exclude the file") {
				t.Errorf("no cause is given:\n%s", out)
			}

			w.godwit(t, 0, slices.Concat([]string{"sync", to.URL + "copy", back}, asSource(to.Flags))...)
			if got := filesIn(t, back); !maps.Equal(got, files) {
				t.Errorf("got %q, want %q", slices.Sorted(maps.Keys(got)), slices.Sorted(maps.Keys(files)))
			}
		})
	}
}

func TestCopyKeepsOddNames(t *testing.T) {
	if speedtest.Fork(t) {
		return
	}
	w := newCopyWorld(t)
	source := t.TempDir()
	for _, to := range placetest.Destinations(t, t.TempDir(), w.s3) {
		for _, name := range []string{"Icon\r", "caf\xe9\u200f"} {
			if to.Kind == "http" {
				continue
			}
			writeFiles(t, source, map[string]string{name: name})
			there := slices.Concat([]string{"cp", filepath.Join(source, name), to.URL}, to.Flags)
			if !holds(to.Kind, name) {
				w.godwit(t, 2, there...)
				continue
			}
			w.godwit(t, 0, there...)
			back := t.TempDir()
			w.godwit(t, 0, slices.Concat([]string{"cp", place.BelowURL(to.URL, name), back}, asSource(to.Flags))...)
			if got := filesIn(t, back); got[name] != name {
				t.Errorf("%s: got %q, want %q", to.Kind, got, name)
			}
		}
	}
}

func TestReportsTellOddNamesApart(t *testing.T) {
	w := newCopyWorld(t)
	source := filepath.Join(t.TempDir(), "from\xe9\n")
	writeFiles(t, source, map[string]string{"a\xe8": "", "a\xe9": "", "b\n": "", `b\n`: "", "c\r": ""})
	out := w.godwit(t, 0, "sync", source, filepath.Join(t.TempDir(), "to\xe9"), "--exclude", "c\r")
	if refusal := w.godwit(t, 2, "sync", source, t.TempDir(), "--exclude", "a\xe9"); !strings.Contains(refusal, "not valid UTF-8") {
		t.Errorf("no cause is given:\n%s", refusal)
	}
	name := out[strings.LastIndex(out, "sync-"):][:len("sync-0123456789abcdef")]
	for format, wanted := range map[string][]string{
		"table": {`"a\xe8"`, `"a\xe9"`, `"b\n"`, ` b\n`},
		"csv":   {`"""a\xe8""",`, `"""a\xe9""",`, `"""b\n""",`, "\n" + `b\n,`},
		"json":  {`"rawPath":"Yeg="`, `"rawPath":"Yek="`, `"b\n"`, `"b\\n"`},
	} {
		out := w.godwit(t, 0, "sync", "report", name, "-o", format)
		for _, want := range wanted {
			if !strings.Contains(out, want) || strings.Contains(out, `c\r`) {
				t.Errorf("%s lacks %s, or has the excluded file:\n%s", format, want, out)
			}
		}
	}
}

func TestKeysBetweenBuckets(t *testing.T) {
	w := newCopyWorld(t)
	for _, key := range []string{"2026//a", "/b", "plain", "../out"} {
		placetest.PutObject(t, w.s3, "source/"+key, []byte(key))
	}
	placetest.PutObject(t, w.s3, "mirror/p/x//extra", []byte("extra"))
	w.godwit(t, 7, "sync", "s3://source", "s3://mirror/p", "--delete=all")
	if _, kept := w.s3.Objects()["mirror/p/x//extra"]; !kept {
		t.Error("an object was deleted although ../out has no copy")
	}
	w.godwit(t, 7, "sync", "s3://source", "s3://mirror/p", "--delete=all", "--ignore-errors")
	var got []string
	for name, content := range w.s3.Objects() {
		if key, copied := strings.CutPrefix(name, "mirror/"); copied && bytes.HasSuffix([]byte(key), content) {
			got = append(got, key)
		}
	}
	slices.Sort(got)
	if want := []string{"p//b", "p/2026//a", "p/plain"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	folder := t.TempDir()
	w.godwit(t, 7, "sync", "s3://source", folder)
	if got := filesIn(t, folder); len(got) != 1 {
		t.Errorf("a folder got %q", got)
	}
}

func TestServerThatChangesKeys(t *testing.T) {
	w := newCopyWorld(t)
	source := t.TempDir()
	writeFiles(t, source, map[string]string{"a\v": "a"})
	w.godwit(t, 0, "sync", source, "s3://garbled", "--delete=all")
	if out := w.godwit(t, 0, "sync", source, "s3://garbled", "--delete=all"); !strings.Contains(out, "1 unchanged, 0 deleted") {
		t.Errorf("the second run has found work:\n%s", out)
	}
	if out := w.godwit(t, 7, "sync", "s3://garbled", t.TempDir()); !strings.Contains(out, "control character") {
		t.Errorf("no cause is given:\n%s", out)
	}

	other := s3test.NewFake(t)
	cleaning := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		r.URL.Path = strings.ReplaceAll(r.URL.Path, "//", "/")
		other.ServeHTTP(out, r)
	}))
	defer cleaning.Close()
	placetest.PutObject(t, w.s3, "source/a//b", []byte("b"))
	t.Setenv("AWS_ENDPOINT_URL", cleaning.URL)
	out := w.godwit(t, 7, "sync", "s3://source", "s3://mirror", "--source-endpoint-url", w.s3.Endpoint)
	if !strings.Contains(out, "dropped the extra slash") {
		t.Errorf("no cause is given:\n%s", out)
	}
}

func TestMarkersHideNoData(t *testing.T) {
	speedtest.Full(t)
	if speedtest.Fork(t) {
		return
	}
	w := newCopyWorld(t)
	folder := t.TempDir()
	put := func(objects map[string]string) {
		for key, content := range objects {
			placetest.PutObject(t, w.s3, "lake/"+key, []byte(content))
		}
	}
	put(map[string]string{"table": ""})
	w.godwit(t, 0, "sync", "s3://lake", folder, "--delete")

	want := map[string]string{"_SUCCESS": "", "_SUCCESS.crc": "1", "a/b": "", "table.csv": "2", "table/part-0": "3", "www/index.html": "4", "z": ""}
	put(want)
	put(map[string]string{"a": "", "www/": "\n"})
	w.godwit(t, 0, "sync", "s3://lake", folder, "--delete")
	if got := filesIn(t, folder); !maps.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}

	put(map[string]string{"data/": strings.Repeat("x", 2000)})
	if out := w.godwit(t, 7, "sync", "s3://lake", folder); !strings.Contains(out, "the object is not empty") {
		t.Errorf("an object that is no marker is not reported:\n%s", out)
	}
}

func TestSyncOfAnObjectPointsToCopy(t *testing.T) {
	w := newCopyWorld(t)
	placetest.PutObject(t, w.s3, "lake/file", []byte("content"))
	if out := w.godwit(t, 2, "sync", "s3://lake/file", t.TempDir()); !strings.Contains(out, "'godwit cp'") {
		t.Errorf("no advice:\n%s", out)
	}
	w.godwit(t, 4, "sync", "s3://lake/missing", t.TempDir())
}
