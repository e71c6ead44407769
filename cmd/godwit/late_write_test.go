package main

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

	"godwit/storage/backend/ftp/ftptest"
	"godwit/storage/backend/sftp/sftptest"
)

// lateWrite is a server that fails the first writes of "file", and executes the very first one later after all.
type lateWrite struct {
	t              *testing.T
	source, served string
	content        string

	mu sync.Mutex
	// failures is how many writes are still to fail.
	failures int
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

// execute truncates or creates the file of the first write, once.
func (l *lateWrite) execute() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.delayed == "" || l.executed {
		return
	}
	l.executed = true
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
		if r.Method == http.MethodPut && l.fails(r.URL.Path) {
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
				exit, out := runCommand(t, append([]string{verb, l.source + source}, serve(l)...)...)
				got, err := os.ReadFile(filepath.Join(l.served, "file"))
				if exit != 0 || string(got) != l.content {
					t.Errorf("exit code %d with %d bytes that begin with %.7q, %v: %s", exit, len(got), got, err, out)
				}
				if !l.wasExecuted() {
					t.Error("no write was late")
				}
			})
		}
	}
}

// The third write of a sync has the temporary name of the first.
func TestSyncReportsVeryLateWrite(t *testing.T) {
	t.Parallel()
	l := newLateWrite(t, 2)
	writeDated(t, filepath.Join(l.served, "file"), "older", time.Now().Add(-2*time.Hour))
	args := append([]string{"sync", "--backup-suffix", ".bak", l.source + "/"}, l.serveWebDAV()...)
	exit, out := runCommand(t, args...)
	backup, _ := os.ReadFile(filepath.Join(l.served, "file.bak"))
	if exit != 7 || !strings.Contains(out, "other content") || string(backup) != "older" {
		t.Fatalf("exit code %d with the backup %.7q: %s", exit, backup, out)
	}
	exit, out = runCommand(t, args...)
	if got, err := os.ReadFile(filepath.Join(l.served, "file")); exit != 0 || string(got) != l.content {
		t.Errorf("next run: exit code %d with %d bytes, %v: %s", exit, len(got), err, out)
	}
}
