//go:build integration || race

package systemtest

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"godwit/cmd/godwit/internal/cli"
)

// sharedFolder is a destination of jobs that have separate data folders, and the server that they download from.
type sharedFolder struct {
	*testing.T
	dir, url string
	// unstall lets the first job's response continue, which stops in the middle until then.
	unstall func()

	mu       sync.Mutex // guards the rest
	content  []byte
	etag     string
	stalls   bool
	requests []*http.Request
}

func newSharedFolder(t *testing.T, size int) *sharedFolder {
	t.Parallel()
	f := &sharedFolder{T: t, dir: t.TempDir(), content: make([]byte, size), stalls: true}
	f.change(1, `"1"`)
	unstalled := make(chan struct{})
	f.unstall = sync.OnceFunc(func() { close(unstalled) })
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		f.mu.Lock()
		content := f.content
		etag := f.etag
		stalls := f.stalls
		isFile := strings.HasSuffix(r.URL.Path, "/a.iso")
		spent := r.URL.Query().Has("X-Amz-Signature") && slices.ContainsFunc(f.requests, func(e *http.Request) bool { return *e.URL == *r.URL })
		if isFile && r.Method == http.MethodGet {
			f.requests = append(f.requests, r)
		}
		f.mu.Unlock()
		switch {
		case r.URL.Path == "/":
			w.Header().Set("Content-Type", "text/html")
			fmt.Fprintf(w, `<html><title>Index of /</title><body><pre><a href="a.iso">a.iso</a>  01-Jan-2020 00:00  %d`+"\n</pre></body></html>", size)
		case r.URL.Path == "/moved.iso":
			http.Redirect(w, r, "/secret/a.iso", http.StatusFound)
		case !isFile:
			http.NotFound(w, r)
		case spent:
			w.WriteHeader(http.StatusGone)
		default:
			w.Header().Set("ETag", etag)
			if stalls {
				w = &stallingWriter{ResponseWriter: w, left: size / 2, canceled: r.Context().Done(), unstalled: unstalled}
			}
			http.ServeContent(w, r, "a.iso", time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC), bytes.NewReader(content))
		}
	}))
	t.Cleanup(server.Close)
	t.Cleanup(f.unstall)
	f.url = server.URL
	return f
}

type stallingWriter struct {
	http.ResponseWriter
	left                int
	canceled, unstalled <-chan struct{}
}

func (w *stallingWriter) Write(p []byte) (int, error) {
	w.left -= len(p)
	if w.left < 0 {
		select {
		case <-w.canceled:
			return 0, context.Canceled
		case <-w.unstalled:
		}
	}
	return w.ResponseWriter.Write(p)
}

func (f *sharedFolder) change(seed byte, etag string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.content = make([]byte, len(f.content))
	f.etag = etag
	_, _ = rand.NewChaCha8([32]byte{seed}).Read(f.content)
}

// folderJob is a running command.
type folderJob struct {
	f         *sharedFolder
	dataDir   string
	interrupt func()
	exit      chan int

	mu     sync.Mutex
	output strings.Builder
}

func (j *folderJob) Write(p []byte) (int, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.output.Write(p)
}

func (j *folderJob) printed() string {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.output.String()
}

func (j *folderJob) wantExit(want int) {
	j.f.Helper()
	if got := <-j.exit; got != want {
		j.f.Fatalf("exit code %d, want %d:\n%s", got, want, j.printed())
	}
}

// start runs a command with a new data folder. The first word of line is the command, and the second the source's path.
func (f *sharedFolder) start(line string) *folderJob {
	sum := fmt.Sprintf("--checksum=sha256:%x", sha256.Sum256(f.content))
	words := strings.Fields(strings.ReplaceAll(line, "--checksum", sum))
	destination := filepath.Join(f.dir, "a.iso")
	if words[0] == "sync" {
		destination = f.dir
	}
	return f.run(f.TempDir(), append([]string{words[0], f.url + words[1], destination, "--connections=1"}, words[2:]...)...)
}

func (f *sharedFolder) run(dataDir string, args ...string) *folderJob {
	ctx, cancel := context.WithCancelCause(f.Context())
	j := &folderJob{f: f, dataDir: dataDir, interrupt: func() { cancel(cli.ErrInterrupted) }, exit: make(chan int, 1)}
	var running sync.WaitGroup
	running.Go(func() { j.exit <- run(ctx, append(args, "--data-dir", dataDir), http.NoBody, j, j) })
	f.Cleanup(running.Wait)
	return j
}

func (j *folderJob) await(what string, done func() bool) *folderJob {
	j.f.Helper()
	for deadline := time.Now().Add(time.Minute); !done(); time.Sleep(10 * time.Millisecond) {
		if len(j.exit) > 0 || time.Now().After(deadline) {
			j.f.Fatalf("the command never %s:\n%s", what, j.printed())
		}
	}
	return j
}

// startOwner starts a job that stalls after it has stored a part.
func (f *sharedFolder) startOwner(line string) *folderJob {
	defer func() {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.stalls = false
	}()
	return f.start(line).await("stored a part", func() bool {
		journals, _ := filepath.Glob(filepath.Join(f.dir, ".a.iso.*.1.godwit-journal"))
		return slices.ContainsFunc(journals, func(path string) bool {
			info, err := os.Stat(path)
			return err == nil && info.Size() > 0
		})
	})
}

func (f *sharedFolder) startWaiter(line string) *folderJob {
	j := f.start(line)
	return j.await("said that it waits", func() bool { return strings.Contains(j.printed(), "waiting for another download") })
}

func (j *folderJob) stop() {
	j.f.Helper()
	j.interrupt()
	j.wantExit(130)
}

func (f *sharedFolder) wantOnly(want ...string) {
	f.Helper()
	entries, _ := os.ReadDir(f.dir)
	var names []string
	for _, e := range entries {
		names = append(names, e.Name())
	}
	if !slices.Equal(names, want) {
		f.Errorf("the folder has %q, want %q", names, want)
	}
	if got, err := os.ReadFile(filepath.Join(f.dir, "a.iso")); err == nil && !bytes.Equal(got, f.content) {
		f.Error("the file differs from the source")
	}
}

// resumed reports whether the last request skipped the start of the file.
func (f *sharedFolder) resumed() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	asked := f.requests[len(f.requests)-1].Header.Get("Range")
	return asked != "" && !strings.HasPrefix(asked, "bytes=0-")
}

const (
	// sharedSize is large enough for a sync to use a transfer.
	sharedSize = 17 << 20
	// The server accepts each of these once.
	firstLink  = "get /a.iso?X-Amz-Expires=60&X-Amz-Signature=secret1"
	secondLink = "get /a.iso?X-Amz-Expires=60&X-Amz-Signature=secret2"
)

func TestDownloadResumesWithAnotherDataFolder(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		first, second string
		// newETag, if set, is that of other content, which the server has for the second job.
		newETag    string
		startsOver bool
	}{
		"same command":                 {first: "get /a.iso", second: "get /a.iso"},
		"sync":                         {first: "sync /", second: "sync / --delete"},
		"redirect":                     {first: "get /moved.iso", second: "get /moved.iso"},
		"links that work once":         {first: firstLink, second: secondLink},
		"other source with a checksum": {first: "get /a.iso --checksum", second: "get /mirror/a.iso --checksum"},
		"new version":                  {first: firstLink, second: secondLink, newETag: `"2"`},
		"new version, same ETag":       {first: "get /a.iso", second: "get /a.iso", newETag: `"1"`, startsOver: true},
		"other query, same ETag":       {first: "get /a.iso?day=1", second: "get /a.iso?day=2", newETag: `"1"`, startsOver: true},
	} {
		t.Run(name, func(t *testing.T) {
			f := newSharedFolder(t, sharedSize)
			f.startOwner(tc.first).stop()
			claims, _ := filepath.Glob(filepath.Join(f.dir, ".a.iso.user*"))
			if len(claims) != 1 {
				t.Fatalf("the claims are %q, want one", claims)
			}
			if claim, _ := os.ReadFile(claims[0]); bytes.Contains(claim, []byte("secret")) || bytes.Contains(claim, []byte("127.0.0.1")) {
				t.Errorf("the claim reveals the source: %s", claim)
			}
			if tc.newETag != "" {
				f.change(2, tc.newETag)
			}
			f.start(tc.second).wantExit(0)
			f.wantOnly("a.iso")
			if f.resumed() == tc.startsOver {
				t.Errorf("the last request was for the rest: %t", f.resumed())
			}
		})
	}
}

func TestSecondJobWaitsForTheFirst(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		first, second string
		// changes is set if the source changes while the second job waits.
		changes  bool
		exit     int
		skipsGet bool
	}{
		"same command":            {first: "get /a.iso", second: "get /a.iso"},
		"sync":                    {first: "sync /", second: "sync /"},
		"links that work once":    {first: firstLink, second: secondLink},
		"checksum":                {first: "get /a.iso --checksum", second: "get /mirror/a.iso --checksum", skipsGet: true},
		"skip":                    {first: "get /a.iso", second: "get /mirror/a.iso --if-exists=skip", skipsGet: true},
		"new version":             {first: firstLink, second: secondLink, changes: true},
		"other source, overwrite": {first: "get /mirror/a.iso", second: secondLink + " --if-exists=overwrite", changes: true},
		"other source":            {first: "get /a.iso", second: "get /mirror/a.iso", exit: 5, skipsGet: true},
		"explicit fail":           {first: "get /a.iso", second: "get /a.iso --if-exists=fail", exit: 5, skipsGet: true},
	} {
		t.Run(name, func(t *testing.T) {
			f := newSharedFolder(t, sharedSize)
			owner := f.startOwner(tc.first)
			waiter := f.startWaiter(tc.second)
			if tc.changes {
				f.change(2, `"2"`)
			}
			f.mu.Lock()
			before := len(f.requests)
			f.mu.Unlock()
			f.unstall()
			owner.wantExit(0)
			waiter.wantExit(tc.exit)
			f.wantOnly("a.iso")
			f.mu.Lock()
			defer f.mu.Unlock()
			if asked := len(f.requests) > before; asked == tc.skipsGet {
				t.Errorf("the second job asked the source: %t", asked)
			}
		})
	}
}

func TestWaitingJobTakesOver(t *testing.T) {
	f := newSharedFolder(t, sharedSize)
	owner := f.startOwner(firstLink)
	waiter := f.startWaiter(secondLink)
	owner.stop()
	waiter.wantExit(0)
	f.run(owner.dataDir, "transfer", "cancel", "a.iso").wantExit(0)
	f.wantOnly("a.iso")
	if !f.resumed() {
		t.Error("the second job started over")
	}
}

func TestFailedJobKeepsThePartialFileOfAnother(t *testing.T) {
	f := newSharedFolder(t, sharedSize)
	owner := f.startOwner("get /a.iso")
	owner.stop()
	f.start("get /mistyped.iso").wantExit(1)
	f.run(owner.dataDir, "transfer", "resume", "a.iso").wantExit(0)
	f.wantOnly("a.iso")
	if !f.resumed() {
		t.Error("the first job started over")
	}
}

func TestOvertakenJobFetchesNothing(t *testing.T) {
	f := newSharedFolder(t, sharedSize)
	owner := f.startOwner("get /a.iso --checksum")
	owner.stop()
	f.start("get /a.iso --checksum").wantExit(0)
	f.run(owner.dataDir, "transfer", "resume", "a.iso").wantExit(0)
	f.wantOnly("a.iso")
	if !f.resumed() {
		t.Error("the first job started over")
	}
}

func TestCancelLeavesNoClaim(t *testing.T) {
	f := newSharedFolder(t, sharedSize)
	owner := f.startOwner("get /a.iso")
	owner.stop()
	f.run(owner.dataDir, "transfer", "cancel", "a.iso").wantExit(0)
	f.wantOnly()
}

func TestMismatchLeavesNoClaim(t *testing.T) {
	f := newSharedFolder(t, sharedSize)
	owner := f.startOwner("get /a.iso --checksum --retries=0")
	owner.stop()
	sum := fmt.Sprintf("sha256:%x", sha256.Sum256(f.content))
	f.change(2, `"1"`)
	f.run(f.TempDir(), "get", f.url+"/a.iso", f.dir+"/", "--checksum", sum).wantExit(9)
	f.wantOnly()
}
