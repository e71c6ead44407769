//go:build integration || race

package systemtest

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"
	"golang.org/x/net/webdav"

	"godwit/internal/faulttest"
	"godwit/storage/backend/ftp/ftptest"
	"godwit/storage/backend/sftp/sftptest"
)

// lateWrite is a server that fails the first writes of "file", and executes the very first one later after all.
type lateWrite struct {
	t              *testing.T
	source, served string
	content        string

	mu sync.Mutex
	// failures is how many writes are still to fail, and laterFailures how many after the late one.
	failures, laterFailures int
	// failedReads is how many reads fail after those writes.
	failedReads int
	// delayed is the temporary file of the first write.
	delayed  string
	executed bool
}

func newLateWrite(t *testing.T, failures int) *lateWrite {
	l := &lateWrite{t: t, source: t.TempDir(), served: t.TempDir(), content: strings.Repeat("content", 20_000), failures: failures}
	writeDated(t, filepath.Join(l.source, "file"), l.content, time.Now().Add(-time.Hour))
	return l
}

// fails reports whether a request that creates a file must fail.
func (l *lateWrite) fails(path string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	name := filepath.Base(path)
	if l.failures == 0 || !strings.HasPrefix(name, ".file.") || strings.HasPrefix(name, ".file.bak") {
		return false
	}
	l.failures--
	if l.delayed == "" {
		l.delayed = name
	}
	return true
}

// failsRead reports whether a read must fail.
func (l *lateWrite) failsRead() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.executed || l.failures > 0 || l.failedReads == 0 {
		return false
	}
	l.failedReads--
	return true
}

// execute truncates or creates the file of the first write, once.
func (l *lateWrite) execute() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.delayed == "" || l.executed {
		return
	}
	l.executed = true
	l.failures = l.laterFailures
	if err := os.WriteFile(filepath.Join(l.served, l.delayed), nil, 0o600); err != nil {
		l.t.Error(err)
	}
}

func (l *lateWrite) wasExecuted() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.executed
}

// serveWebDAV executes the write between the check of a later one and its rename. It returns the arguments for the server.
func (l *lateWrite) serveWebDAV() []string {
	handler := &webdav.Handler{FileSystem: webdav.Dir(l.served), LockSystem: webdav.NewMemLS()}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if (r.Method == http.MethodPut && l.fails(r.URL.Path)) || (r.Method == http.MethodGet && l.failsRead()) {
			w.WriteHeader(http.StatusGatewayTimeout)
			return
		}
		if r.Method == "MOVE" && strings.HasSuffix(r.Header.Get("Destination"), "/file") {
			l.execute()
		}
		handler.ServeHTTP(w, r)
	}))
	l.t.Cleanup(server.Close)
	return []string{"webdav://" + server.Listener.Addr().String() + "/"}
}

// serveFTP is like serveWebDAV.
func (l *lateWrite) serveFTP() []string {
	server := ftptest.New(l.t, l.served)
	server.Refuse = func(command, argument string) string {
		if command == "STOR" && l.fails(argument) {
			return ftptest.HangUp
		}
		if command == "RNFR" {
			l.execute()
		}
		return ""
	}
	return []string{"ftp://bob:sesame@" + server.Addr + "/"}
}

// serveSFTP executes the write in the middle of a later one, which would leave the right size and a hole.
func (l *lateWrite) serveSFTP() []string {
	server := sftptest.New(l.t, l.served, nil)
	server.Intercept(func(r sftptest.Request, serve func()) sftptest.Status {
		if r.Type == "open" && r.Writes && l.fails(r.Path) {
			server.Cut()
			return sftptest.Failure
		}
		if r.Type == "write" && r.Offset > 0 {
			l.execute()
		}
		serve()
		return sftptest.OK
	})
	return []string{"sftp://bob:sesame@" + server.Addr + "/~/", "--host-key", ssh.FingerprintSHA256(server.HostKey)}
}

// deliver runs a command that must succeed and leave the whole file on the server.
func (l *lateWrite) deliver(args ...string) {
	l.t.Helper()
	exit, out := runCommand(l.t, args...)
	got, err := os.ReadFile(filepath.Join(l.served, "file"))
	if exit != 0 || string(got) != l.content {
		l.t.Errorf("exit code %d with %d bytes that begin with %.7q, %v: %s", exit, len(got), got, err, out)
	}
}

func TestUploadSurvivesLateWrite(t *testing.T) {
	for protocol, serve := range map[string]func(*lateWrite) []string{
		"WebDAV": (*lateWrite).serveWebDAV,
		"FTP":    (*lateWrite).serveFTP,
		"SFTP":   (*lateWrite).serveSFTP,
	} {
		for verb, source := range map[string]string{"put": "/file", "sync": "/"} {
			t.Run(protocol+" "+verb, func(t *testing.T) {
				t.Parallel()
				l := newLateWrite(t, 1)
				l.deliver(append([]string{verb, l.source + source}, serve(l)...)...)
				if !l.wasExecuted() {
					t.Error("no write was late")
				}
			})
		}
	}
}

// The third write of a sync has the temporary name of the first.
func TestSyncRepairsVeryLateWrite(t *testing.T) {
	t.Parallel()
	l := newLateWrite(t, 2)
	writeDated(t, filepath.Join(l.served, "file"), "older", time.Now().Add(-2*time.Hour))
	l.deliver(append([]string{"sync", "--backup-suffix", ".bak", l.source + "/"}, l.serveWebDAV()...)...)
	if backup, err := os.ReadFile(filepath.Join(l.served, "file.bak")); string(backup) != "older" {
		t.Errorf("the backup is %.7q, %v", backup, err)
	}
}

func TestFailedRepairOfLateWriteKeepsBackup(t *testing.T) {
	t.Parallel()
	l := newLateWrite(t, 2)
	l.laterFailures = 1
	l.failedReads = 1
	writeDated(t, filepath.Join(l.served, "file"), "older", time.Now().Add(-2*time.Hour))
	exit, out := runCommand(t, append([]string{"sync", "--backup-suffix", ".bak", l.source + "/"}, l.serveWebDAV()...)...)
	if backup, err := os.ReadFile(filepath.Join(l.served, "file.bak")); exit != 7 || string(backup) != "older" {
		t.Errorf("exit code %d with the backup %.7q, %v: %s", exit, backup, err, out)
	}
}

// A short file at a name that was free may be that of another writer.
func TestSyncReportsVeryLateWrite(t *testing.T) {
	t.Parallel()
	l := newLateWrite(t, 2)
	args := append([]string{"sync", l.source + "/"}, l.serveFTP()...)
	if exit, out := runCommand(t, args...); exit != 7 || !strings.Contains(out, "file on the server is truncated") {
		t.Fatalf("exit code %d: %s", exit, out)
	}
	l.deliver(args...)
}

func TestUploadLogsTheTemporaryFileThatStays(t *testing.T) {
	t.Parallel()
	l := newLateWrite(t, 1)
	handler := &webdav.Handler{FileSystem: webdav.Dir(l.served), LockSystem: webdav.NewMemLS()}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Method == http.MethodDelete:
			w.WriteHeader(http.StatusForbidden)
		case r.Method == http.MethodPut && l.fails(r.URL.Path):
			handler.ServeHTTP(httptest.NewRecorder(), r)
			w.WriteHeader(http.StatusGatewayTimeout)
		default:
			handler.ServeHTTP(w, r)
		}
	}))
	defer server.Close()
	exit, out := runCommand(t, "put", "--log-level", "warn", l.source+"/file", "webdav://"+server.Listener.Addr().String()+"/")
	if exit != 0 || !strings.Contains(out, "failed to remove temporary file") || !strings.Contains(out, `"file":"`+l.delayed) {
		t.Errorf("exit code %d: %s", exit, out)
	}
}

// Many servers refuse removals, so a copy must not give up a temporary name without a cause.
func TestCopyBetweenServersRemovesNothing(t *testing.T) {
	t.Parallel()
	l := newLateWrite(t, 0)
	source := httptest.NewServer(http.FileServer(http.Dir(l.source)))
	defer source.Close()
	server := ftptest.New(t, l.served)
	server.Refuse = faulttest.Optional(t, func(command, argument string) string {
		if command == "DELE" {
			t.Errorf("%s is removed", argument)
		}
		return ""
	})
	l.deliver("cp", source.URL+"/file", "ftp://bob:sesame@"+server.Addr+"/")
}

// A late open cannot damage a file on OpenSSH, whatever its name.
func TestOpenSSHIsNotAskedToTruncate(t *testing.T) {
	t.Parallel()
	l := newLateWrite(t, 0)
	server := sftptest.New(t, l.served, nil)
	server.LikeOpenSSH.Store(true)
	server.OpenSSHExtensions.Store(true)
	server.Intercept(func(r sftptest.Request, serve func()) sftptest.Status {
		if r.Type != "open" || !r.Writes {
			serve()
			return sftptest.OK
		}
		faulttest.Hit(t)
		path := filepath.Join(l.served, filepath.Base(r.Path))
		writeDated(t, path, "earlier", time.Now())
		serve()
		if got, err := os.ReadFile(path); string(got) != "earlier" {
			t.Errorf("the open leaves %q, %v", got, err)
		}
		return sftptest.OK
	})
	l.deliver("sync", l.source+"/", "sftp://bob:sesame@"+server.Addr+"/~/", "--host-key", ssh.FingerprintSHA256(server.HostKey))
}
