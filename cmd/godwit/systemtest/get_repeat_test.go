//go:build integration || race

package systemtest

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"godwit/client"
	pb "godwit/protos/godwit/v1"
)

// versionServer serves files whose ETag is their content.
type versionServer struct {
	url string

	mu      sync.Mutex
	content map[string]string
	// status, if set for a file, is the response in its place. before, if not nil, runs before each GET.
	status map[string]int
	before func()
	// requests counts the requests by method and name, such as "GET a".
	requests map[string]int
}

func newVersionServer(t *testing.T, content map[string]string) *versionServer {
	s := &versionServer{content: content, status: map[string]int{}, requests: map[string]int{}}
	server := httptest.NewServer(s)
	t.Cleanup(server.Close)
	s.url = server.URL + "/"
	return s
}

func (s *versionServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	name := strings.TrimPrefix(r.URL.Path, "/")
	s.mu.Lock()
	s.requests[r.Method+" "+name]++
	content := s.content[name]
	status := s.status[name]
	before := s.before
	s.mu.Unlock()
	if before != nil && r.Method == http.MethodGet {
		before()
	}
	if status != 0 {
		w.WriteHeader(status)
		return
	}
	if !strings.HasPrefix(name, "plain") {
		w.Header().Set("ETag", `"`+content+`"`)
	}
	http.ServeContent(w, r, "", time.Time{}, strings.NewReader(content))
}

// change calls f while no request reads the settings, and forgets the requests so far.
func (s *versionServer) change(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	clear(s.requests)
	f()
}

func (s *versionServer) count(request string) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.requests[request]
}

func expectContent(t *testing.T, path, want string) {
	t.Helper()
	if got, err := os.ReadFile(path); err != nil || string(got) != want {
		t.Errorf("%s has %q (%v), want %q", path, got, err, want)
	}
}

// alsoOnService runs a test with the node of a data folder and with a service.
func alsoOnService(t *testing.T, test func(t *testing.T, dir string, flags ...string)) {
	t.Parallel()
	t.Run("local", func(t *testing.T) { test(t, t.TempDir(), "--data-dir", t.TempDir()) })
	t.Run("service", func(t *testing.T) {
		dir := t.TempDir()
		test(t, dir, "--server", serveHere(t, dir))
	})
}

func TestRepeatedGetAsksTheSource(t *testing.T) {
	alsoOnService(t, func(t *testing.T, dir string, flags ...string) {
		s := newVersionServer(t, map[string]string{"a": "one"})
		file := filepath.Join(dir, "a")
		get := func(code int, want string, more ...string) {
			t.Helper()
			getWithCode(t, code, append(append([]string{s.url + "a", file}, flags...), more...)...)
			expectContent(t, file, want)
		}
		get(0, "one")
		s.change(func() {})
		get(0, "one")
		if s.count("HEAD a") != 1 || s.count("GET a") != 0 {
			t.Errorf("requests for an unchanged file: %v", s.requests)
		}

		s.change(func() { s.content["a"] = "two" })
		get(5, "one", "--if-exists", "fail")
		get(0, "one", "--if-exists", "skip")
		if err := os.Chmod(file, 0o700); err != nil {
			t.Fatal(err)
		}
		get(0, "two")
		if info, err := os.Stat(file); err != nil || info.Mode() != 0o700 {
			t.Errorf("the updated file is %v (%v), want it to stay executable and private", info, err)
		}

		for _, status := range []int{http.StatusNotFound, http.StatusServiceUnavailable} {
			s.change(func() { s.status["a"] = status })
			get(1, "two")
			s.change(func() { clear(s.status) })
			get(0, "two")
			if s.count("GET a") != 0 {
				t.Errorf("the file was downloaded again after status %d", status)
			}
		}

		s.change(func() {
			s.content["a"] = "new"
			s.before = func() { writeDated(t, file, "edit", time.Now()) }
		})
		get(5, "edit")
		s.change(func() { s.before = nil })
		get(5, "edit")
		get(0, "new", "--if-exists", "overwrite")
	})
}

func TestListContinuesOnlyAnUnsuccessfulRun(t *testing.T) {
	alsoOnService(t, func(t *testing.T, dir string, flags ...string) {
		s := newVersionServer(t, map[string]string{"once": "1", "plain": "1", "changing": "1", "late": "1"})
		args := append([]string{s.url + "once", s.url + "plain", s.url + "changing", s.url + "late", dir + "/"}, flags...)
		s.change(func() { s.status["late"] = http.StatusNotFound })
		getWithCode(t, 7, args...)

		s.change(func() {
			s.status = map[string]int{"once": http.StatusGone}
			s.content["plain"] = "2"
			s.content["changing"] = "2"
		})
		getWithCode(t, 0, args...)
		for name, want := range map[string]string{"once": "1", "plain": "1", "changing": "2", "late": "1"} {
			expectContent(t, filepath.Join(dir, name), want)
		}

		// That run has succeeded, so the next one is a new request.
		getWithCode(t, 7, args...)
		expectContent(t, filepath.Join(dir, "once"), "1")
		expectContent(t, filepath.Join(dir, "plain"), "2")
		s.change(func() { clear(s.status) })
		getWithCode(t, 0, args...)

		// The failure of that run is over too.
		s.change(func() { s.content["plain"] = "3" })
		getWithCode(t, 0, args...)
		expectContent(t, filepath.Join(dir, "plain"), "3")
	})
}

// An unfinished refresh remembers which file it may replace. That permission must not pass to a stricter request.
func TestUnfinishedRefreshDoesNotOverrideFail(t *testing.T) {
	alsoOnService(t, func(t *testing.T, dir string, flags ...string) {
		s := newVersionServer(t, map[string]string{"a": "one"})
		file := filepath.Join(dir, "a")
		args := append([]string{s.url + "a", file}, flags...)
		getWithCode(t, 0, args...)
		s.change(func() { s.content["a"] = "two" })
		getWithCode(t, 0, append(args, "--no-start")...)
		getWithCode(t, 5, append(args, "--if-exists", "fail")...)
		expectContent(t, file, "one")
	})
}

func TestAnotherTokenDoesNotReplaceFile(t *testing.T) {
	alsoOnService(t, func(t *testing.T, dir string, flags ...string) {
		s := newVersionServer(t, map[string]string{"report.pdf": "one"})
		file := filepath.Join(dir, "report.pdf")
		get := func(code int, token string) {
			t.Helper()
			getWithCode(t, code, append([]string{s.url + "report.pdf?token=" + token, file}, flags...)...)
			expectContent(t, file, "one")
		}
		get(0, "A")
		get(0, "B")
		s.change(func() { s.content["report.pdf"] = "two" })
		get(5, "C")
	})
}

func TestMatchingFileAfterFailedDownload(t *testing.T) {
	alsoOnService(t, func(t *testing.T, dir string, flags ...string) {
		s := newVersionServer(t, nil)
		s.change(func() { s.status["a"] = http.StatusNotFound })
		file := filepath.Join(dir, "a")
		args := append([]string{s.url + "a", file}, flags...)
		getWithCode(t, 1, args...)
		writeDated(t, file, "one", time.Now())
		checksum := fmt.Sprintf("sha256:%x", sha256.Sum256([]byte("one")))
		stdout := getWithCode(t, 0, append(args, "--if-exists", "skip", "--checksum", checksum, "-o", "json")...)
		if !strings.Contains(stdout, "COMPLETED") {
			t.Errorf("the result is not a completed transfer:\n%s", stdout)
		}
	})
}

func TestEnsureTransfer(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	c, err := client.New(client.Config{Servers: []string{serveHere(t, dir)}})
	if err != nil {
		t.Fatal(err)
	}
	s := newVersionServer(t, map[string]string{"a": "one"})
	want := &pb.Transfer{Source: &pb.Endpoint{Url: s.url + "a"}, Destination: &pb.Endpoint{Url: "file://" + dir + "/"}}
	ensure := func(options *pb.EnsureOptions, outcome pb.EnsureTransferResponse_Outcome) string {
		t.Helper()
		got, err := c.Ensure(t.Context(), want, options)
		if err != nil || got.GetOutcome() != outcome {
			t.Fatalf("got %v, %v; want %v", got, err, outcome)
		}
		return got.GetTransfer().GetId()
	}
	wait := func(id string) *pb.Transfer {
		t.Helper()
		op, err := c.Attach(t.Context(), id)
		if err == nil {
			_, err = op.Wait(t.Context(), nil)
		}
		if err != nil {
			t.Fatal(err)
		}
		return op.Transfer()
	}
	idle := &pb.EnsureOptions{Start: new(false)}
	first := ensure(idle, pb.EnsureTransferResponse_CREATED)
	ensure(idle, pb.EnsureTransferResponse_JOINED)
	wait(ensure(nil, pb.EnsureTransferResponse_RESUMED))
	if id := ensure(nil, pb.EnsureTransferResponse_CURRENT); id != first {
		t.Errorf("the current transfer is %s, want %s", id, first)
	}

	// The source is down at first, so the transfer makes the check.
	for i, content := range []string{"one", "two"} {
		s.change(func() { s.status["a"] = http.StatusBadGateway })
		id := ensure(idle, pb.EnsureTransferResponse_CREATED)
		s.change(func() {
			clear(s.status)
			s.content["a"] = content
		})
		done := wait(ensure(nil, pb.EnsureTransferResponse_RESUMED))
		if changed := i > 0; id != fmt.Sprintf("%s-%d", first, i+2) || done.GetSkipped() == changed || (s.count("GET a") > 0) != changed {
			t.Errorf("transfer %s of %q: skipped %t, requests %v", id, content, done.GetSkipped(), s.requests)
		}
		expectContent(t, filepath.Join(dir, "a"), content)
	}

	writeDated(t, filepath.Join(dir, "a"), "mine", time.Now())
	other := &pb.Transfer{Source: want.GetSource(), Destination: &pb.Endpoint{Url: "file://" + dir + "/b"}}
	results, err := c.EnsureMany(t.Context(), &pb.EnsureTransfersRequest{Transfers: []*pb.Transfer{want, other}})
	if err != nil || client.CodeOf(client.ErrorOfResult(results[0])) != "dest.exists" || results[1].GetOutcome() != pb.EnsureTransferResponse_CREATED {
		t.Fatalf("got %v, %v; want dest.exists and a new transfer", results, err)
	}
	wait(results[1].GetTransfer().GetId())
}
