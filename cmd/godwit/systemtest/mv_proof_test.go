//go:build integration || race

package systemtest

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"
	"golang.org/x/net/webdav"

	"godwit/internal/faulttest"
	"godwit/internal/speedtest"
	"godwit/storage/backend/ftp/ftptest"
	"godwit/storage/backend/placetest"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/backend/sftp/sftptest"
	"godwit/syncs/plan"
)

const (
	soundText   = "AMOUNT=100"
	damagedText = "AMOUNT=900"
)

// moveArgs returns the command that moves the file a.csv between two folders, which have no final slash.
func moveArgs(t *testing.T, command, from, to string) []string {
	switch command {
	case "mv":
		return []string{"mv", from + "/a.csv", to + "/", "--stable-for=0"}
	case "mv -r":
		return []string{"mv", "-r", from + "/", to + "/", "--include", "*", "--stable-for=0"}
	}
	accept := http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})
	return []string{"sync", from, to, "--remove-source", "--stable-for=0", "--webhook", "http://" + listenLocally(t, accept)}
}

// damage changes one byte of the content that passes through it, as often as it is told.
type damage struct{ left atomic.Int32 }

func (d *damage) apply(data []byte) []byte {
	if !bytes.Contains(data, []byte(soundText)) || d.left.Add(-1) < 0 {
		return data
	}
	return bytes.Replace(data, []byte(soundText), []byte(damagedText), 1)
}

func (d *damage) ofRequests(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(d.apply(body)))
		next.ServeHTTP(w, r)
	})
}

func (d *damage) ofResponses(next http.Handler) http.Handler {
	return editResponses(next, func(response *httptest.ResponseRecorder) {
		response.Body = bytes.NewBuffer(d.apply(response.Body.Bytes()))
	})
}

// ofFile damages a stored file, and keeps its time.
func (d *damage) ofFile(t *testing.T, path string) {
	info, err := os.Stat(path)
	if err != nil {
		return
	}
	data, err := os.ReadFile(path)
	if err := errors.Join(err, os.WriteFile(path, d.apply(data), 0o600), os.Chtimes(path, info.ModTime(), info.ModTime())); err != nil {
		t.Error(err)
	}
}

func editResponses(next http.Handler, edit func(*httptest.ResponseRecorder)) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		response := httptest.NewRecorder()
		next.ServeHTTP(response, r)
		edit(response)
		maps.Copy(w.Header(), response.Header())
		w.WriteHeader(response.Code)
		_, _ = response.Body.WriteTo(w)
	})
}

func listenLocally(t *testing.T, handler http.Handler) (addr string) {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

func davOf(dir string) http.Handler {
	return &webdav.Handler{FileSystem: webdav.Dir(dir), LockSystem: webdav.NewMemLS()}
}

// withoutChecksums returns the S3 server as one that neither checks the CRC of a small object nor reports any.
func (w *copyWorld) withoutChecksums() http.Handler {
	return editResponses(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		if r.URL.RawQuery == "" {
			r.Header.Del("X-Amz-Checksum-Crc64nvme")
		}
		w.s3.ServeHTTP(out, r)
	}), func(response *httptest.ResponseRecorder) { response.Header().Del("X-Amz-Checksum-Crc64nvme") })
}

// damagedRoute is a source with the file a.csv, and a destination. The functions return what each has of it.
type damagedRoute struct {
	from, to     string
	source, copy func() string
}

func newDamagedRoute(t *testing.T, w *copyWorld, kind, text string, d *damage) damagedRoute {
	from := speedtest.MemoryDir(t)
	to := speedtest.MemoryDir(t)
	object := func() string { return string(w.s3.Objects()["one/q/a.csv"]) }
	r := damagedRoute{
		from:   from,
		to:     to,
		source: func() string { return filesIn(t, from)["a.csv"] },
		copy:   func() string { return filesIn(t, to)["a.csv"] },
	}
	writeFiles(t, from, map[string]string{"a.csv": text})
	hourAgo := time.Now().Add(-time.Hour)
	if err := os.Chtimes(from+"/a.csv", hourAgo, hourAgo); err != nil {
		t.Fatal(err)
	}
	switch kind {
	case "to FTP":
		server := ftptest.New(t, to)
		server.Refuse = func(command, argument string) string {
			if command == "RNFR" {
				faulttest.Hit(t)
				d.ofFile(t, filepath.Join(to, argument))
			}
			return ""
		}
		r.to = "ftp://" + ftptest.User + ":" + ftptest.Password + "@" + server.Addr
	case "to SFTP":
		server := sftptest.New(t, to, nil)
		server.Intercept(func(request sftptest.Request, serve func()) sftptest.Status {
			serve()
			if strings.Contains(request.Type, "rename") {
				faulttest.Hit(t)
				d.ofFile(t, to+"/a.csv")
			}
			return sftptest.OK
		})
		t.Setenv("GODWIT_HOST_KEY", ssh.FingerprintSHA256(server.HostKey))
		r.to = "sftp://" + sftptest.User + ":" + sftptest.Password + "@" + server.Addr + "/~"
	case "to WebDAV":
		r.to = "webdav://" + listenLocally(t, d.ofRequests(davOf(to)))
	case "to S3":
		t.Setenv("AWS_ENDPOINT_URL", "http://"+listenLocally(t, d.ofRequests(w.withoutChecksums())))
		r.to = "s3://one/q"
		r.copy = object
	case "from S3":
		t.Setenv("AWS_ENDPOINT_URL", "http://"+listenLocally(t, d.ofResponses(w.withoutChecksums())))
		placetest.PutObject(t, w.s3, "one/q/a.csv", []byte(text))
		r.from = "s3://one/q"
		r.source = object
	}
	return r
}

func TestDamagedCopyIsMadeAgain(t *testing.T) {
	speedtest.Full(t)
	if speedtest.Fork(t) {
		return
	}
	testDamagedCopyIsMadeAgain(t, soundText)
}

func TestLargeDamagedCopyIsMadeAgain_Long(t *testing.T) {
	speedtest.Long(t)
	testDamagedCopyIsMadeAgain(t, soundText+strings.Repeat("x", plan.LargeFile))
}

func testDamagedCopyIsMadeAgain(t *testing.T, text string) {
	for _, kind := range []string{"to FTP", "to SFTP", "to S3", "from S3"} {
		for _, name := range []string{"mv", "mv -r", "webhook"} {
			t.Run(name+" "+kind, func(t *testing.T) {
				w := newCopyWorld(t)
				var d damage
				d.left.Store(1)
				r := newDamagedRoute(t, w, kind, text, &d)
				w.exits(t, 0, moveArgs(t, name, r.from, r.to)...)
				if r.copy() != text || r.source() != "" || d.left.Load() > 0 {
					t.Errorf("the source has %.12q, and the copy %.12q", r.source(), r.copy())
				}
			})
		}
	}
}

func TestLastingDamageKeepsTheSource_Long(t *testing.T) {
	speedtest.Long(t)
	for name, code := range map[string]int{"mv": 9, "webhook": 7} {
		w := newCopyWorld(t)
		var d damage
		d.left.Store(1000)
		r := newDamagedRoute(t, w, "to FTP", soundText, &d)
		args := moveArgs(t, name, r.from, r.to)
		out := w.exits(t, code, args...)
		if r.source() != soundText || r.copy() != "" || !strings.Contains(out, "copy was corrupted in transit") {
			t.Errorf("%s: the source has %q, and the copy %q\n%s", name, r.source(), r.copy(), out)
		}
		d.left.Store(0)
		w.exits(t, 0, args...)
		if r.source() != "" || r.copy() != soundText {
			t.Errorf("%s again: the source has %q, and the copy %q", name, r.source(), r.copy())
		}
	}
}

// This WebDAV server keeps no times, so a damaged copy looks like the file of another writer.
func TestDamagedCopyOfUnknownOriginStays(t *testing.T) {
	if speedtest.Fork(t) {
		return
	}
	for name, code := range map[string]int{"mv": 5, "mv -r": 7, "webhook": 7} {
		w := newCopyWorld(t)
		var d damage
		d.left.Store(1)
		r := newDamagedRoute(t, w, "to WebDAV", soundText, &d)
		args := moveArgs(t, name, r.from, r.to)
		out := w.exits(t, code, args...)
		if r.source() != soundText || r.copy() != damagedText || !strings.Contains(out, "does not match the data sent") {
			t.Errorf("%s: the source has %q, and the copy %q\n%s", name, r.source(), r.copy(), out)
		}
		w.exits(t, code, args...)
		w.exits(t, 0, append(args, "--if-exists=overwrite")...)
		if r.source() != "" || r.copy() != soundText {
			t.Errorf("%s again: the source has %q, and the copy %q", name, r.source(), r.copy())
		}
	}
}

func TestFileThatReplacesANewCopyIsKept(t *testing.T) {
	const foreign = "AMOUNT=555"
	for name, code := range map[string]int{"mv": 5, "mv -r": 7, "webhook": 7} {
		from := t.TempDir()
		to := t.TempDir()
		writeFiles(t, from, map[string]string{"a.csv": soundText})
		dav := davOf(to)
		var replace sync.Once
		url := "webdav://" + listenLocally(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if _, err := os.Stat(to + "/a.csv"); err == nil {
				replace.Do(func() { _ = os.WriteFile(to+"/a.csv", []byte(foreign), 0o600) })
			}
			dav.ServeHTTP(w, r)
		}))
		out := newCopyWorld(t).exits(t, code, moveArgs(t, name, from, url)...)
		if filesIn(t, from)["a.csv"] != soundText || filesIn(t, to)["a.csv"] != foreign {
			t.Errorf("%s: the source has %q, and the destination %q\n%s", name, filesIn(t, from), filesIn(t, to), out)
		}
	}
}

func TestUnreadableCopyKeepsTheSource(t *testing.T) {
	for name, code := range map[string]int{"mv": 1, "mv -r": 7, "webhook": 7} {
		w := newCopyWorld(t)
		var readable atomic.Bool
		var uploads atomic.Int32
		to, url := ftpInbox(t, func(command, argument string) string {
			switch {
			case !strings.Contains(argument, "a.csv"):
			case command == "STOR":
				uploads.Add(1)
			case command == "RETR" && !readable.Load():
				return "550 Permission denied"
			}
			return ""
		})
		from := t.TempDir()
		writeFiles(t, from, map[string]string{"a.csv": soundText})
		args := moveArgs(t, name, from, url+"in")
		out := w.exits(t, code, args...)
		if filesIn(t, from)["a.csv"] != soundText || !strings.Contains(out, "cannot read its copy") {
			t.Errorf("%s leaves %q\n%s", name, filesIn(t, from), out)
		}
		readable.Store(true)
		uploads.Store(0)
		w.exits(t, 0, args...)
		if len(filesIn(t, from)) > 0 || filesIn(t, to)["in/a.csv"] != soundText || uploads.Load() > 0 {
			t.Errorf("%s again leaves %q, after %d more uploads", name, filesIn(t, from), uploads.Load())
		}
	}
}

func TestMoveToWriteOnlyBucket(t *testing.T) {
	for _, c := range []struct {
		name                         string
		ignores, ignoresMD5, damages bool
		size, code                   int
	}{
		{name: "verified checksum"},
		{name: "verified parts", size: 6 << 20},
		{name: "MD5 in the ETag", ignores: true},
		{name: "rejected MD5", ignores: true, damages: true},
		{name: "other MD5 in the ETag", ignores: true, ignoresMD5: true, damages: true, code: 1},
		{name: "MD5 of the parts in the ETag", ignores: true, size: 6 << 20},
		{name: "other MD5 of the parts in the ETag", ignores: true, ignoresMD5: true, damages: true, size: 6 << 20, code: 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newCopyWorld(t)
			var d damage
			if c.damages {
				d.left.Store(1)
			}
			var server http.Handler = w.s3
			if c.ignores {
				server = w.withoutChecksums()
			}
			front := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if c.ignoresMD5 {
					r.Header.Del("Content-Md5")
					r.Header.Del("X-Amz-Checksum-Crc64nvme") // also that of a part
				}
				server.ServeHTTP(w, r)
			})
			t.Setenv("AWS_ENDPOINT_URL", "http://"+listenLocally(t, d.ofRequests(front)))
			w.s3.SetFaults(func(call s3test.Call) s3test.Fault {
				if call.Op == "HeadObject" || call.Op == "GetObject" {
					return s3test.Fault{Status: http.StatusForbidden, Code: "AccessDenied"}
				}
				return s3test.Fault{}
			})
			from := t.TempDir()
			writeFiles(t, from, map[string]string{"a.csv": soundText + strings.Repeat("x", c.size)})
			out := w.exits(t, c.code, "mv", from+"/a.csv", "s3://one/", "--part-size=5MiB", "--retries=0")
			if kept := len(filesIn(t, from)) > 0; kept != (c.code != 0) || kept != strings.Contains(out, "cannot read its copy") {
				t.Errorf("the source was kept: %t\n%s", kept, out)
			}
			if c.code == 0 && !bytes.HasPrefix(w.s3.Objects()["one/a.csv"], []byte(soundText)) {
				t.Error("the object is missing or damaged")
			}
		})
	}
}

// likeApache serves a folder with WebDAV, and responds with 403 for a broken link.
func likeApache(dir string) http.Handler {
	dav := davOf(dir)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, linkErr := os.Lstat(filepath.Join(dir, r.URL.Path))
		if _, err := os.Stat(filepath.Join(dir, r.URL.Path)); linkErr == nil && errors.Is(err, fs.ErrNotExist) {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		dav.ServeHTTP(w, r)
	})
}

func TestMoveOntoALinkToTheSource(t *testing.T) {
	speedtest.Full(t)
	if speedtest.Fork(t) {
		return
	}
	long := strings.Repeat("n", 240) // too long to be set aside
	for _, c := range []struct {
		name, file, link, command string
		flags                     []string
		code                      int
	}{
		{name: "file", file: "a.csv", link: "a.csv", command: "mv", code: 2},
		{name: "file in a folder", file: "a.csv", link: "a.csv", command: "mv -r", code: 7},
		{name: "file in an inbox", file: "a.csv", link: "a.csv", command: "webhook", code: 7},
		{name: "long name", file: long, link: long, command: "mv -r", code: 7},
		{name: "subfolder", file: "s/a.csv", link: "s", command: "mv -r", code: 7},
		{name: "subfolder in an inbox", file: "s/a.csv", link: "s", command: "webhook", code: 7},
		{name: "replaced subfolder", file: "s/a.csv", link: "s", command: "webhook", flags: []string{"--if-exists=overwrite"}, code: 7},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			writeFiles(t, dir, map[string]string{"from/" + c.file: soundText, "to/other": ""})
			if err := os.Symlink("../from/"+c.link, dir+"/to/"+c.link); err != nil {
				t.Fatal(err)
			}
			url := "webdav://" + listenLocally(t, likeApache(dir))
			out := newCopyWorld(t).exits(t, c.code, slices.Concat(moveArgs(t, c.command, url+"/from", url+"/to"), c.flags)...)
			if left := filesIn(t, dir+"/from"); len(left) != 1 || left[c.file] != soundText {
				t.Errorf("the source has %q\n%s", left, out)
			}
		})
	}
}

// Another mover takes the source, or gives it its name back, while it is set aside.
func TestSourceThatAnotherMoverTakes(t *testing.T) {
	for _, c := range []struct {
		name, before string
		restores     bool
		archive      bool
	}{
		{name: "removed before it is read", before: "RETR"},
		{name: "restored before it is read", before: "RETR", restores: true},
		{name: "archived first", before: "RNFR", archive: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			var root atomic.Pointer[string]
			dir, url := ftpInbox(t, func(command, argument string) string {
				if command != c.before || !strings.HasSuffix(argument, ".moving") {
					return ""
				}
				faulttest.Hit(t)
				if dir := root.Swap(nil); dir != nil && c.restores {
					_ = os.Rename(filepath.Join(*dir, argument), *dir+"/in/a.csv")
				} else if dir != nil {
					_ = os.Remove(filepath.Join(*dir, argument))
				}
				return ""
			})
			writeFiles(t, dir, map[string]string{"in/a.csv": soundText})
			root.Store(&dir)
			to := t.TempDir()
			args := []string{"sync", url + "in", to, "--remove-source", "--stable-for=0"}
			if c.archive {
				args = append(args, "--archive-dir", url+"old")
			}
			newCopyWorld(t).exits(t, 0, args...)
			if left := filesIn(t, dir+"/in"); len(left) > 0 || filesIn(t, to)["a.csv"] != soundText || root.Load() != nil {
				t.Errorf("the source has %q, and the destination %q", left, filesIn(t, to))
			}
		})
	}
}

func TestFileThatAnotherMoverHasSetAsideIsLeftToIt(t *testing.T) {
	const aside = "b.csv.godwit-0123abcd.moving"
	var root atomic.Pointer[string]
	var looks atomic.Int32
	dir, url := ftpInbox(t, func(command, argument string) string {
		if command != "RNFR" && strings.HasSuffix(argument, aside) && looks.Add(1) == 2 {
			faulttest.Hit(t)
			_ = os.Remove(filepath.Join(*root.Load(), aside))
		}
		return ""
	})
	root.Store(&dir)
	writeFiles(t, dir, map[string]string{aside: soundText})
	newCopyWorld(t).exits(t, 0, "sync", url, t.TempDir(), "--remove-source", "--stable-for=0")
}
