//go:build integration

package systemtest

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"godwit"
)

// readmeProgram builds the Go code of the README. The program downloads the URL in its argument.
func (w *world) readmeProgram() string {
	_, code, _ := strings.Cut(readFile("../README.md"), "```go")
	code, _, _ = strings.Cut(code, "```")
	code = strings.Replace(code, `"https://example.com/film.mp4"`, "os.Args[1]", 1)
	if strings.Contains(code, "://") {
		w.Fatalf("the program would leave this machine:%s", code)
	}
	source := `package main
		import ("context"; "fmt"; "log"; "os"; "godwit")
		var ctx = context.Background()
		func exitOn(err error) { if err != nil { log.Fatal(err) } }
		func main() {` + code + `}`
	dir := w.TempDir()
	check(w.T, os.WriteFile(dir+"/main.go", []byte(source), 0o600))
	if output, err := exec.Command("go", "build", "-o", dir+"/app", dir+"/main.go").CombinedOutput(); err != nil {
		w.Fatalf("%v\n%s", err, output)
	}
	return dir + "/app"
}

func TestReadmeProgramRunsAgain(t *testing.T) {
	program := newWorld(t).readmeProgram()
	// Each case begins while the first run waits for the server.
	for name, meanwhile := range map[string]func(w *world, first *exec.Cmd){
		"during the download": func(w *world, first *exec.Cmd) { check(w.T, first.Process.Kill()) },
		"after the download": func(w *world, first *exec.Cmd) {
			check(w.T, first.Process.Kill())
			w.release()
			w.awaitQuiet()
		},
		"after the user has taken the file": func(w *world, first *exec.Cmd) {
			check(w.T, first.Process.Kill())
			w.release()
			w.awaitQuiet()
			check(w.T, os.Remove(w.dir+"/film.mp4"))
		},
		"after a success": func(w *world, first *exec.Cmd) {
			w.release()
			check(w.T, first.Wait())
			if err := syscall.Setxattr(w.dir, "user.test", nil, 0); err != nil {
				w.Skip("the file system cannot store the mark by which godwit recognizes its download:", err)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			var output bytes.Buffer
			start := func(to io.Writer) *exec.Cmd {
				cmd := exec.CommandContext(w.ctx, program, w.url+"/held")
				cmd.Dir = w.dir
				cmd.Stdout = to
				cmd.Stderr = to
				check(t, cmd.Start())
				return cmd
			}
			first := start(nil)
			w.awaitRequest()
			meanwhile(w, first)
			_ = first.Wait() // it has been killed, or has been waited for
			second := start(&output)
			w.await("the second run", func() bool { return hasRelayOrHasEnded(second) })
			w.release()
			err := second.Wait()
			if want := w.dir + "/film.mp4 COMPLETED <nil>\n"; err != nil || output.String() != want || readFile(w.dir+"/film.mp4") != content {
				t.Errorf("the second run has ended with %v, and has printed %q; want %q", err, &output, want)
			}
		})
	}
}

// hasRelayOrHasEnded reports whether a program has a socket, which it opens for its first call, or has exited.
func hasRelayOrHasEnded(cmd *exec.Cmd) bool {
	files := must(filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", cmd.Process.Pid)))
	for _, file := range files {
		if target, _ := os.Readlink(file); strings.HasPrefix(target, "socket:") {
			return true
		}
	}
	return len(files) == 0
}

func TestOverwriteKeepsAFileWithTheChecksum(t *testing.T) {
	w := newWorld(t)
	w.release()
	m := w.open()
	sum := fmt.Sprintf("%x", sha256.Sum256([]byte(content)))
	for name, tc := range map[string]struct {
		there, sum string
		requests   int32
	}{
		"right":       {content, sum, 0},
		"same size":   {strings.ToUpper(content), sum, 1},
		"longer":      {content + "!", sum, 1},
		"missing":     {"", sum, 1},
		"no checksum": {content, "", 1},
	} {
		r := w.get("/held", name)
		r.Overwrite = true
		r.SHA256 = tc.sum
		if tc.there != "" {
			check(t, os.WriteFile(r.Path, []byte(tc.there), 0o600))
		}
		w.held.Store(0)
		last := must(w.run(m, r))
		read := string(must(io.ReadAll(must(last.Open(w.ctx)))))
		if w.held.Load() != tc.requests || readFile(r.Path) != content || read != content || last.Done != int64(len(content)) {
			t.Errorf("%s: after %d requests, the file has %q, Open reads %q, and the state is %+v", name, w.held.Load(), readFile(r.Path), read, last)
		}
	}
}

func TestStartAfterAcknowledgeVerifiesTheEarlierDownload(t *testing.T) {
	w := newWorld(t)
	w.release()
	m := w.open()
	r := w.get("/held", "film")
	r.ID = "film"
	r.SHA256 = fmt.Sprintf("%x", sha256.Sum256([]byte(content)))
	check(t, must(w.run(m, r)).Acknowledge(w.ctx))
	if err := syscall.Setxattr(w.dir, "user.test", nil, 0); err != nil {
		t.Skip("the file system cannot store the mark by which godwit recognizes its download:", err)
	}
	check(t, must(w.run(m, r)).Acknowledge(w.ctx))
	damaged := strings.ToUpper(content)
	check(t, os.WriteFile(r.Path, []byte(damaged), 0o600))
	_, err := w.run(m, r)
	wantKind(t, "a damaged file", err, godwit.ErrChecksum)
	if w.held.Load() != 1 || readFile(r.Path) != damaged {
		t.Errorf("after %d requests, the file has %q", w.held.Load(), readFile(r.Path))
	}
}

func TestStartWithIDChecksTheFile(t *testing.T) {
	w := newWorld(t)
	w.release()
	m := w.open()
	r := w.get("/held", "film")
	r.ID = "film"
	r.Overwrite = true
	r.Header = http.Header{"Authorization": {"Bearer first"}}
	must(w.run(m, r))
	r.Header = http.Header{"Authorization": {"Bearer renewed"}}
	for name, change := range map[string]func() error{
		"no change": func() error { return nil },
		"chmod":     func() error { return os.Chmod(r.Path, 0o640) },
		"touch":     func() error { return os.Chtimes(r.Path, time.Time{}, time.Unix(2e9, 0)) },
		"restore":   func() error { return errors.Join(os.Remove(r.Path), os.WriteFile(r.Path, []byte(content), 0o600)) },
	} {
		check(t, change())
		if got := must(m.Start(w.ctx, r)); got.Status != godwit.Completed || w.held.Load() != 1 {
			t.Errorf("%s: after %d requests, the state is %+v", name, w.held.Load(), got)
		}
	}
	check(t, os.WriteFile(r.Path, []byte(strings.ToUpper(content)), 0o600))
	must(w.run(m, r))
	if got := readFile(r.Path); got != content {
		t.Errorf("after an edit, the file has %q", got)
	}
}

// TestAcknowledgeRemovesTheBytesOfAFailure has a server that breaks off its first response, and refuses later requests.
func TestAcknowledgeRemovesTheBytesOfAFailure(t *testing.T) {
	w := newWorld(t)
	var fresh atomic.Bool
	server := httptest.NewServer(http.HandlerFunc(func(rw http.ResponseWriter, _ *http.Request) {
		if !fresh.Swap(false) {
			rw.WriteHeader(http.StatusForbidden)
			return
		}
		rw.Header().Set("ETag", `"a"`)
		rw.Header().Set("Accept-Ranges", "bytes")
		rw.Header().Set("Content-Length", "2000000")
		rw.Write(make([]byte, 1000000))
	}))
	defer server.Close()
	// Without the label, the transfer is like that of a command, which resumes when it is repeated.
	for label, want := range map[string]int{"true": 0, "false": 2} { // the partial file and its claim
		m := w.open()
		fresh.Store(true)
		folder := w.dir + "/" + label
		failed, _ := w.run(m, godwit.Request{URL: server.URL, Path: folder + "/a", Labels: map[string]string{"godwit/keep": label}})
		if files := must(os.ReadDir(folder)); failed.Status != godwit.Failed || len(files) != 2 {
			t.Fatalf("the download has left %v, and its state is %+v", files, failed)
		}
		check(t, failed.Acknowledge(w.ctx))
		check(t, m.Close())
		w.awaitQuiet()
		if files, _ := os.ReadDir(folder); len(files) != want {
			t.Errorf("with godwit/keep=%s, the folder has %v; want %d files", label, files, want)
		}
	}
}
