//go:build integration || race

package systemtest

import (
	"bytes"
	"crypto/md5"
	"fmt"
	"io"
	"math/rand/v2"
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

	"godwit/internal/faulttest"
	"godwit/internal/speedtest"
	"godwit/storage/backend/placetest"
	"godwit/storage/backend/s3/s3test"
)

// copyWorld runs godwit cp in the process of a test.
type copyWorld struct {
	data string
	s3   *s3test.Fake
}

func newCopyWorld(t *testing.T) *copyWorld {
	w := &copyWorld{data: speedtest.MemoryDir(t), s3: s3test.NewFake(t)}
	for name, value := range map[string]string{
		"HOME": t.TempDir(), "SSH_AUTH_SOCK": "", "AWS_PROFILE": "", "AWS_EC2_METADATA_DISABLED": "true", "AWS_ENDPOINT_URL_S3": "",
		"AWS_ENDPOINT_URL": w.s3.Endpoint, "AWS_ACCESS_KEY_ID": s3test.AccessKey, "AWS_SECRET_ACCESS_KEY": s3test.SecretKey,
		"all_proxy": "", "ALL_PROXY": "",
	} {
		t.Setenv(name, value)
	}
	return w
}

// cp runs the command and returns its output. It fails the test unless the exit code is code.
func (w *copyWorld) cp(t *testing.T, code int, args ...string) string {
	t.Helper()
	return w.exits(t, code, append([]string{"cp"}, args...)...)
}

func (w *copyWorld) spooled() []os.DirEntry {
	folders, _ := filepath.Glob(filepath.Join(w.data, "*", "spool"))
	entries, _ := os.ReadDir(append(folders, filepath.Join(w.data, "spool"))[0])
	return entries
}

func (w *copyWorld) destination(t *testing.T, kind string) placetest.Place {
	all := placetest.Destinations(t, t.TempDir(), w.s3)
	return all[slices.IndexFunc(all, func(p placetest.Place) bool { return p.Kind == kind })]
}

func noise(seed byte, size int) []byte {
	content := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{seed}).Read(content)
	return content
}

func md5Flag(content []byte) string { return fmt.Sprintf("--checksum=md5:%x", md5.Sum(content)) }

func TestCopyEveryPair(t *testing.T) {
	speedtest.Full(t)
	if speedtest.Fork(t) {
		return
	}
	w := newCopyWorld(t)
	content := noise(1, 300_000)
	destinations := placetest.Destinations(t, t.TempDir(), w.s3)
	for _, from := range placetest.Sources(t, t.TempDir()) {
		name := "from-" + from.Kind
		from.Put(name, content)
		for _, to := range destinations {
			t.Run(from.Kind+" to "+to.Kind, func(t *testing.T) {
				args := slices.Concat([]string{from.URL + name, to.URL, "--retries=0"}, from.Flags, to.Flags)
				w.cp(t, 9, append(args, md5Flag(content[1:]))...)
				if got := to.Get(name); got != nil {
					t.Errorf("%d bytes were published with a wrong checksum", len(got))
				}
				w.cp(t, 0, args...)
				if got := to.Get(name); !bytes.Equal(got, content) {
					t.Errorf("%d other bytes have arrived", len(got))
				}
			})
		}
	}
	for _, to := range destinations {
		if left := placetest.Leftovers(to.Folder); len(left) > 0 {
			t.Errorf("left behind: %s", left)
		}
	}
}

// versioned serves one of several versions of a file, with ranges and an entity tag.
type versioned struct {
	versions [][]byte
	current  atomic.Int32
	// before, if not nil, may respond to the n-th request in place of the server.
	before   func(w http.ResponseWriter, r *http.Request, n int32) (responded bool)
	requests atomic.Int32
}

func (v *versioned) start(t *testing.T) (url string) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Etag", fmt.Sprintf(`"%d"`, v.current.Load()))
		if n := v.requests.Add(1); v.before == nil || !v.before(w, r, n) {
			http.ServeContent(w, r, "f.bin", time.Time{}, bytes.NewReader(v.versions[v.current.Load()]))
		}
	}))
	t.Cleanup(server.Close)
	return server.URL + "/f.bin"
}

// sendStart begins a response for the whole content, and sends the first half.
func sendStart(w http.ResponseWriter, content []byte) {
	w.Header().Set("Content-Range", fmt.Sprintf("bytes 0-%d/%d", len(content)-1, len(content)))
	w.Header().Set("Content-Length", fmt.Sprint(len(content)))
	w.WriteHeader(http.StatusPartialContent)
	_, _ = w.Write(content[:len(content)/2])
	w.(http.Flusher).Flush()
}

func TestCopyOfChangingSourceIsNeverMixed(t *testing.T) {
	for name, finish := range map[string]func(w http.ResponseWriter, newer []byte){
		"replaced between two requests": func(http.ResponseWriter, []byte) { panic(http.ErrAbortHandler) },
		"rewritten during a response":   func(w http.ResponseWriter, newer []byte) { _, _ = w.Write(newer[len(newer)/2:]) },
	} {
		t.Run(name, func(t *testing.T) {
			w := newCopyWorld(t)
			v := &versioned{versions: [][]byte{noise(1, 600_000), noise(2, 600_000)}}
			v.before = func(w http.ResponseWriter, _ *http.Request, n int32) bool {
				if n == 1 {
					sendStart(w, v.versions[0])
					v.current.Store(1)
					finish(w, v.versions[1])
				}
				return n == 1
			}
			to := w.destination(t, "ftp")
			w.cp(t, 0, v.start(t), to.URL)
			if !bytes.Equal(to.Get("f.bin"), v.versions[1]) || len(placetest.Leftovers(to.Folder)) > 0 {
				t.Errorf("the result is not the new version, or files are left: %s", placetest.Leftovers(to.Folder))
			}
		})
	}
}

func TestCopyVerifiesTheBytesThatItSends(t *testing.T) {
	w := newCopyWorld(t)
	v := &versioned{versions: [][]byte{noise(1, 100_000), noise(2, 100_000)}}
	v.before = func(w http.ResponseWriter, _ *http.Request, n int32) bool {
		w.Header().Set("Etag", `"the same"`)
		v.current.Store(min(n-1, 1))
		return false
	}
	to := w.destination(t, "sftp")
	w.cp(t, 9, append(to.Flags, v.start(t), to.URL, md5Flag(v.versions[0]))...)
	if got := to.Get("f.bin"); got != nil {
		t.Errorf("%d bytes were published", len(got))
	}
}

func TestRepeatedCopyAsksTheSource(t *testing.T) {
	w := newCopyWorld(t)
	v := &versioned{versions: [][]byte{[]byte("first"), []byte("other")}}
	to := w.destination(t, "ftp")
	args := []string{v.start(t), to.URL}
	w.cp(t, 0, args...)
	if out := w.cp(t, 0, args...); !strings.Contains(out, "already complete") {
		t.Errorf("an unchanged source: %s", out)
	}
	v.current.Store(1)
	w.cp(t, 5, args...)
	w.cp(t, 0, append(args, "--if-exists=overwrite")...)
	if got := to.Get("f.bin"); string(got) != "other" {
		t.Errorf("got %q", got)
	}
}

func TestCopySpoolsOnlyWhatItMust(t *testing.T) {
	content := noise(1, 600_000)
	for _, streamed := range []bool{true, false} {
		w := newCopyWorld(t)
		v := &versioned{versions: [][]byte{content}}
		v.before = func(w http.ResponseWriter, _ *http.Request, _ int32) bool {
			if !streamed {
				_, _ = w.Write(content) // without a length and without ranges
			}
			return !streamed
		}
		var mu sync.Mutex
		var got []byte
		var spooled bool
		sink := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			mu.Lock()
			defer mu.Unlock()
			spooled = len(w.spooled()) > 0
			got, _ = io.ReadAll(r.Body)
		}))
		w.cp(t, 0, v.start(t), sink.URL+"/", "--protocol=put")
		sink.Close()
		if !bytes.Equal(got, content) || spooled == streamed || len(w.spooled()) > 0 {
			t.Errorf("streamed %t: %d bytes, spooled %t, left in the spool %v", streamed, len(got), spooled, w.spooled())
		}
	}
}

func TestCopyKeepsHeadersWithTheirEnd(t *testing.T) {
	w := newCopyWorld(t)
	end := func(own, other string) (url string) {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			name, _, _ := r.BasicAuth()
			if seen := fmt.Sprint(r.URL, r.Header); name != own || r.Header.Get("X-Trace") != own || strings.Contains(seen, other) {
				t.Errorf("the server of %s got the user %q and %s", own, name, seen)
			}
			_, _ = w.Write([]byte("content"))
		}))
		t.Cleanup(server.Close)
		return server.URL + "/f?sig=" + own
	}
	from := end("reader", "writer")
	to := end("writer", "reader")
	w.cp(t, 0, from, to, "--source-user=reader:x", "--dest-user=writer:x", "--source-header=X-Trace: reader", "--dest-header=X-Trace: writer")
	for _, ambiguous := range []string{"--user=reader:x", "--header=X-Trace: reader"} {
		if out := w.cp(t, 2, from, to, ambiguous); !strings.Contains(out, "--source-user") {
			t.Errorf("cp with %s printed %q, want the advice --source-user", ambiguous, out)
		}
	}
}

func TestCopyRefuses(t *testing.T) {
	w := newCopyWorld(t)
	folder := t.TempDir()
	const server = "ftp://127.0.0.1:1/"
	for want, args := range map[string][]string{
		"is a folder":                           {folder, server},
		"use -r":                                {server, folder},
		"has no file name":                      {"http://127.0.0.1:1/", server},
		"--inplace requires a destination on a": {server + "a", folder, "--inplace"},
		"--if-newer requires a local or bucket destination": {server + "a", server + "b", "--if-newer"},
		"--dest-user requires a destination on a":           {server + "a", folder, "--dest-user=a:b"},
		"--source-host-key requires a source on an ":        {server + "a", folder, "--source-host-key=x"},
		"source and destination are the same":               {server + "a", server},
	} {
		if out := w.cp(t, 2, args...); !strings.Contains(out, want) {
			t.Errorf("cp %s printed %q, want %q in it", args, out, want)
		}
	}
}

func TestServerCopiesInsideS3(t *testing.T) {
	speedtest.Full(t)
	if speedtest.Fork(t) {
		return
	}
	small := noise(1, 1000)
	large := noise(2, 5<<20+1)
	refuse := func(call s3test.Call) s3test.Fault {
		if strings.Contains(call.Op, "Copy") {
			return s3test.Fault{Status: http.StatusNotImplemented, Code: "NotImplemented"}
		}
		return s3test.Fault{}
	}
	for op, content := range map[string][]byte{"CopyObject": small, "UploadPartCopy": large} {
		w := newCopyWorld(t)
		copyTo := func(name string, want []byte, flags ...string) {
			t.Helper()
			placetest.PutObject(t, w.s3, "from/a b+c", content)
			w.cp(t, 0, append(flags, "s3://from/a b+c", "s3://results/"+name)...)
			if got := w.s3.Objects()["results/"+name]; !bytes.Equal(got, want) || len(w.s3.Uploads()) > 0 {
				t.Errorf("%s, %s: %d other bytes, uploads %s", op, name, len(got), w.s3.Uploads())
			}
		}
		w.s3.SetFaults(faulttest.Optional(t, func(call s3test.Call) s3test.Fault {
			if call.Op == "GetObject" && call.Header.Get("Range") != "bytes=0-0" {
				t.Errorf("%s: the content was downloaded", op)
			}
			return s3test.Fault{}
		}))
		copyTo("copied", content, "--part-size=5M")
		if w.s3.Calls(op) == 0 {
			t.Errorf("no call of %s", op)
		}
		w.s3.SetFaults(refuse)
		copyTo("refused", content, "--part-size=5M")

		newer := noise(3, len(content))
		var once sync.Once
		w.s3.SetFaults(func(call s3test.Call) s3test.Fault {
			if call.Op == op && (op == "CopyObject" || strings.HasPrefix(call.Header.Get("X-Amz-Copy-Source-Range"), "bytes=5")) {
				faulttest.Hit(t)
				once.Do(func() { placetest.PutObject(t, w.s3, "from/a b+c", newer) })
			}
			return s3test.Fault{}
		})
		copyTo("changed", newer, "--part-size=5M", "--connections=1")
	}
}
