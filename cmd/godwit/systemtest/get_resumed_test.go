//go:build integration || race

package systemtest

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"godwit/client"
	"godwit/internal/speedtest"
	"godwit/storage/backend/ftp/ftptest"
	"godwit/storage/backend/hf/hftest"
	"godwit/storage/backend/sftp/sftptest"
)

func expectFilled(t *testing.T, name string, letter byte, size int) {
	t.Helper()
	got, err := os.ReadFile(name)
	if err != nil || !bytes.Equal(got, bytes.Repeat([]byte{letter}, size)) {
		t.Errorf("%s has %d bytes that begin with %.1q, want %d of %q; %v", name, len(got), got, size, letter, err)
	}
}

func getWithCode(t *testing.T, want int, args ...string) string {
	t.Helper()
	code, out := get(t, args...)
	if code != want {
		t.Fatalf("get %q: exit code %d, want %d:\n%s", args, code, want, out)
	}
	return out
}

func TestListTakesOneCommit(t *testing.T) {
	if speedtest.Fork(t) {
		return
	}
	root := t.TempDir()
	t.Chdir(root)
	hub := hftest.New(t)
	t.Setenv("GODWIT_DATA_DIR", t.TempDir())
	t.Setenv("HF_ENDPOINT", hub.URL)
	const size = 2000
	shards := []string{"a.bin", "b.bin", "c.bin"}
	push := func(letter byte) {
		for _, name := range shards {
			hub.Commit(map[string][]byte{name: bytes.Repeat([]byte{letter}, size)})
		}
	}
	hub.Commit(map[string][]byte{"same.txt": []byte("s")})
	list := "hf://Org/model/a.bin\nhf://Org/model@main/b.bin\nhf://Org/model/c.bin\nhf://Org/model/same.txt\n"
	writeDated(t, "list", list, time.Now())
	for name, flags := range map[string][]string{"here": nil, "service": {"--server", serveHere(t, root)}} {
		args := append([]string{"-i", "list", filepath.Join(root, name) + "/"}, flags...)
		expect := func(letter byte) {
			t.Helper()
			for _, shard := range shards {
				expectFilled(t, filepath.Join(name, shard), letter, size)
			}
		}

		// A push arrives in the middle of the list, and the last shard fails.
		push('1')
		var once sync.Once
		hub.Set(hftest.Faults{Before: func(w http.ResponseWriter, r *http.Request) bool {
			if r.Header.Get("X-Repo-Commit") != "" {
				t.Error("the hub was sent the header that is meant for the node")
			}
			if strings.HasSuffix(r.URL.Path, "/b.bin") {
				once.Do(func() { push('2') })
			}
			if strings.HasSuffix(r.URL.Path, "/c.bin") {
				w.WriteHeader(http.StatusGone)
				return true
			}
			return false
		}})
		getWithCode(t, 7, append(args, "--save-failed", "failed")...)
		hub.Set(hftest.Faults{})
		if name == "here" {
			getWithCode(t, 0, "-i", "failed", name+"/")
		} else {
			getWithCode(t, 0, args...)
		}
		expect('1')
		getWithCode(t, 0, append(args, "--if-exists", "skip")...)
		expect('1')

		if out := getWithCode(t, 0, args...); !strings.Contains(out, "3 downloaded") {
			t.Errorf("the unchanged file was downloaded again:\n%s", out)
		}
		expect('2')
		getWithCode(t, 0, append(args, "--if-newer")...)

		// Files that are gone hold the list at no commit.
		push('3')
		if err := os.RemoveAll(name); err != nil {
			t.Fatal(err)
		}
		getWithCode(t, 0, args...)
		expect('3')

		// A list whose files are of two commits takes the latest.
		push('4')
		getWithCode(t, 0, append([]string{"hf://Org/model/a.bin", filepath.Join(root, name) + "/", "--if-newer"}, flags...)...)
		getWithCode(t, 0, args...)
		expect('4')
	}
}

func TestListsThatNeedNoHub(t *testing.T) {
	if speedtest.Fork(t) {
		return
	}
	t.Chdir(t.TempDir())
	hub := hftest.New(t)
	t.Setenv("GODWIT_DATA_DIR", t.TempDir())
	t.Setenv("HF_ENDPOINT", hub.URL)
	commit := hub.Commit(map[string][]byte{"a.bin": []byte("a"), "b.bin": []byte("b")})
	files := []string{"hf://Org/model/a.bin", "hf://Org/model/b.bin"}
	getWithCode(t, 0, files...)
	hub.Set(hftest.Faults{Before: func(w http.ResponseWriter, _ *http.Request) bool {
		w.WriteHeader(http.StatusServiceUnavailable)
		return true
	}})
	getWithCode(t, 7, files...)
	getWithCode(t, 0, append(files, "--if-exists", "skip")...)
	t.Setenv("GODWIT_DATA_DIR", t.TempDir())
	getWithCode(t, 0, append(files, "--if-exists", "skip")...)
	getWithCode(t, 0, "hf://Org/model@"+commit+"/a.bin", "hf://Org/model@"+commit+"/b.bin", "pinned/", "--no-start")

	// The files of a branch are handed over too, and arrive when the hub is back.
	root := t.TempDir()
	args := append(files, root+"/", "--server", serveHere(t, root))
	if out := getWithCode(t, 0, append(args, "--detach")...); !strings.Contains(out, "add @COMMIT") {
		t.Errorf("get --detach does not warn of mixed commits:\n%s", out)
	}
	const unknownProxy = "http://proxy.onion:3128" // resolvers deny this name without a query (RFC 7686)
	if out := getWithCode(t, 0, append(files, "later/", "--no-start", "--proxy", unknownProxy)...); !strings.Contains(out, "add @COMMIT") {
		t.Errorf("without the name of its proxy, get --no-start does not warn of mixed commits:\n%s", out)
	}
	hub.Set(hftest.Faults{})
	getWithCode(t, 0, args...)
	expectFilled(t, root+"/a.bin", 'a', 1)
	expectFilled(t, root+"/b.bin", 'b', 1)
}

// versionedFile serves a file that is filled with a letter. The response with the letter 1 stalls in its middle.
type versionedFile struct {
	size    int
	letter  atomic.Int32
	stalled chan struct{}
}

func (f *versionedFile) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	letter := byte(f.letter.Load())
	content := bytes.Repeat([]byte{letter}, f.size)
	w.Header().Set("ETag", fmt.Sprintf(`"%c"`, letter))
	w.Header().Set("Last-Modified", time.Unix(int64(letter), 0).UTC().Format(http.TimeFormat))
	w.Header().Set("Content-Type", "application/octet-stream")
	if letter != '1' || r.Method == http.MethodHead {
		http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(content))
		return
	}
	w.Header().Set("Content-Range", fmt.Sprintf("bytes 0-%d/%d", f.size-1, f.size))
	w.Header().Set("Content-Length", fmt.Sprint(f.size))
	w.WriteHeader(http.StatusPartialContent)
	_, _ = w.Write(content[:f.size/2])
	close(f.stalled)
	<-r.Context().Done()
}

func TestIfNewerAsksAgainForUnfinishedWork(t *testing.T) {
	if speedtest.Fork(t) {
		return
	}
	root := t.TempDir()
	t.Chdir(root)
	hub := hftest.New(t)
	t.Setenv("GODWIT_DATA_DIR", t.TempDir())
	t.Setenv("HF_ENDPOINT", hub.URL)
	server := serveHere(t, root)

	t.Run("running", func(t *testing.T) {
		file := &versionedFile{size: 1 << 20, stalled: make(chan struct{})}
		file.letter.Store('1')
		web := httptest.NewServer(file)
		t.Cleanup(web.Close)
		args := []string{web.URL + "/f.bin", root + "/f.bin", "--if-newer", "--server", server}
		getWithCode(t, 0, append(args, "--detach")...)
		<-file.stalled
		file.letter.Store('2')
		getWithCode(t, 0, append(args, "--timeout", "25s")...)
		expectFilled(t, "f.bin", '2', file.size)
	})

	t.Run("cannot resume", func(t *testing.T) {
		var requests atomic.Int32
		finish := make(chan struct{})
		const half = 1 << 20
		web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodGet {
				requests.Add(1)
			}
			w.Header().Set("Content-Length", fmt.Sprint(2*half))
			_, _ = w.Write(bytes.Repeat([]byte{'1'}, half))
			select {
			case <-finish:
				_, _ = w.Write(bytes.Repeat([]byte{'1'}, half))
			case <-r.Context().Done():
			}
		}))
		t.Cleanup(web.Close)
		defer close(finish)
		args := []string{web.URL + "/g.bin", root + "/g.bin", "--if-newer", "--server", server, "--detach"}
		id := strings.TrimSpace(getWithCode(t, 0, args...))
		c, err := client.New(client.Config{Servers: []string{server}})
		if err != nil {
			t.Fatal(err)
		}
		for state, err := range c.Watch(t.Context(), id) {
			if err != nil {
				t.Fatal(err)
			}
			if state.GetResponse().GetStatusCode() == http.StatusOK {
				break
			}
		}
		before := requests.Load()
		if out := getWithCode(t, 0, args...); !strings.Contains(out, id) {
			t.Errorf("the repeated command printed %q, want %s", out, id)
		}
		if got := requests.Load(); got != before {
			t.Errorf("the download has started over %d times", got-before)
		}
	})

	// The first command ends while the service still has the old file open.
	sftp := sftptest.New(t, root, nil)
	for name, source := range map[string][]string{
		"ftp":  {"ftp://bob:sesame@" + ftptest.New(t, root).Addr + "/ftp"},
		"sftp": {"sftp://bob:sesame@" + sftp.Addr + "/~/sftp", "--host-key", ssh.FingerprintSHA256(sftp.HostKey)},
		"file": {"file://" + root + "/file"},
	} {
		t.Run(name, func(t *testing.T) {
			speedtest.Full(t)
			const size = 4 << 20
			args := append(source, root+"/"+name+".copy", "--if-newer", "--server", server)
			writeDated(t, name, strings.Repeat("1", size), time.Unix(1e9, 0))
			writeDated(t, "new", strings.Repeat("2", size), time.Unix(11e8, 0))
			getWithCode(t, 10, append(args, "--limit-rate", "100K", "--timeout", "2s")...)
			if err := os.Rename("new", name); err != nil {
				t.Fatal(err)
			}
			getWithCode(t, 0, args...)
			expectFilled(t, name+".copy", '2', size)
		})
	}

	// The first command pauses, and the second finds another version.
	dav := httptest.NewServer(davHandler(root))
	t.Cleanup(dav.Close)
	world := newCopyWorld(t)
	useAzure(t)
	useGoogle(t)
	for name, source := range map[string]string{
		"s3": "s3://bucket/f", "azure": "az://bucket/f", "google": "gs://bucket/f", "webdav": "webdav://" + dav.Listener.Addr().String() + "/dav",
	} {
		t.Run(name, func(t *testing.T) {
			speedtest.Full(t)
			const size = 4 << 20
			put := func(letter string) {
				writeDated(t, "new", strings.Repeat(letter, size), time.Now())
				world.cp(t, 0, "new", source, "--if-exists", "overwrite")
			}
			args := []string{source, name + ".copy", "--if-newer"}
			put("1")
			getWithCode(t, 10, append(args, "--limit-rate", "100K", "--timeout", "2s")...)
			put("2")
			getWithCode(t, 0, args...)
			expectFilled(t, name+".copy", '2', size)
		})
	}

	// The first command leaves the beginning of a file, because the hub sends only its first half.
	const size = 20 << 20
	for name, again := range map[string]func(commit string) []string{
		"newer":    func(string) []string { return []string{"hf://Org/model/w.bin", "--if-newer"} },
		"revision": func(commit string) []string { return []string{"hf://Org/model@" + commit + "/w.bin"} },
	} {
		t.Run(name, func(t *testing.T) {
			hub.Commit(map[string][]byte{"w.bin": bytes.Repeat([]byte("1"), size)})
			hub.Set(hftest.Faults{CutAfter: size / 2})
			if code, out := get(t, "hf://Org/model/w.bin", name+".bin", "--connections", "1"); code == 0 {
				t.Fatalf("the first download was not interrupted:\n%s", out)
			}
			hub.Set(hftest.Faults{})
			commit := hub.Commit(map[string][]byte{"w.bin": bytes.Repeat([]byte("2"), size)})
			getWithCode(t, 0, append(again(commit), name+".bin")...)
			expectFilled(t, name+".bin", '2', size)
		})
	}
}
