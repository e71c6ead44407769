//go:build integration || race

package systemtest

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"godwit/internal/speedtest"
	"godwit/storage/backend/sftp/sftptest"
	"godwit/syncs/plan"
)

// mailboxTest has a server whose folder "box" delivers each file once.
type mailboxTest struct {
	*testing.T
	server *sftptest.Server
	root   string
	// box is the URL of the folder, and got a local folder.
	box, got string
	files    map[string]string
}

func newMailboxTest(t *testing.T, mailbox *sftptest.DeleteOnRead, sizes ...int) *mailboxTest {
	m := &mailboxTest{T: t, root: speedtest.MemoryDir(t), got: speedtest.MemoryDir(t) + "/", files: map[string]string{}}
	m.server = sftptest.New(t, m.root, nil)
	m.server.ServeDeleteOnRead(mailbox)
	m.box = "sftp://bob:sesame@" + m.server.Addr + "/~/box/"
	if err := os.MkdirAll(filepath.Join(m.root, "box", "archive"), 0o700); err != nil {
		t.Fatal(err)
	}
	for _, size := range sizes {
		name := fmt.Sprint("f", size)
		m.files[name] = strings.Repeat("0123456789a", size/11+1)[:size]
		writeDated(t, filepath.Join(m.root, "box", name), m.files[name], time.Now().Add(-time.Hour))
	}
	return m
}

// runCommand runs godwit with a new data folder, and returns its exit code and its output.
func runCommand(t *testing.T, args ...string) (int, string) {
	var stdout, stderr bytes.Buffer
	code := run(t.Context(), append(args, "--data-dir", speedtest.MemoryDir(t)), strings.NewReader(""), &stdout, &stderr)
	return code, stdout.String() + stderr.String()
}

func (m *mailboxTest) run(args ...string) (int, string) {
	return runCommand(m.T, append(args, "--host-key", ssh.FingerprintSHA256(m.server.HostKey))...)
}

func (m *mailboxTest) succeed(args ...string) {
	if code, out := m.run(args...); code != 0 {
		m.Errorf("%s: exit code %d:\n%s", args[0], code, out)
	}
}

// eachFile returns a route that runs a command for each file.
func eachFile(command string) func(*mailboxTest) {
	return func(m *mailboxTest) {
		for name := range m.files {
			m.succeed(command, m.box+name, m.got+name)
		}
	}
}

func TestMailboxIsReadOnce_Long(t *testing.T) {
	speedtest.Long(t)
	for route, fetch := range map[string]func(*mailboxTest){
		"get":   eachFile("get"),
		"mv":    eachFile("mv"),
		"cp -r": func(m *mailboxTest) { m.succeed("cp", "-r", m.box, m.got) },
		"mv -r": func(m *mailboxTest) { m.succeed("mv", "-r", m.box, m.got) },
		"inbox": func(m *mailboxTest) { m.succeed("sync", "--remove-source", m.box, m.got) },
		"to a server": func(m *mailboxTest) {
			other := sftptest.New(m.T, m.got, nil)
			other.LikeOpenSSH.Store(true)
			other.OpenSSHExtensions.Store(true)
			m.succeed("sync", m.box, "sftp://bob:sesame@"+other.Addr+"/~/", "--dest-host-key", ssh.FingerprintSHA256(other.HostKey))
		},
	} {
		for _, noSizes := range []bool{false, true} {
			t.Run(fmt.Sprint(route, " without sizes ", noSizes), func(t *testing.T) {
				mailbox := &sftptest.DeleteOnRead{LosesOpenFile: true, OneHandle: true, NoSizes: noSizes}
				m := newMailboxTest(t, mailbox, 0, 1000, 300_000, 2*plan.LargeFile+1)
				fetch(m)
				for name, want := range m.files {
					got, err := os.ReadFile(m.got + name)
					if opens := mailbox.Opens("box/" + name); err != nil || string(got) != want || opens != 1 {
						t.Errorf("%s has %d bytes after %d opens: %v", name, len(got), opens, err)
					}
				}
			})
		}
	}
}

func TestCutMailboxFileFails_Long(t *testing.T) {
	speedtest.Long(t)
	for _, size := range []int{100_000, 300_000, plan.LargeFile + 1} {
		for _, command := range []string{"get", "sync"} {
			t.Run(fmt.Sprint(command, " ", size), func(t *testing.T) {
				t.Parallel()
				m := newMailboxTest(t, &sftptest.DeleteOnRead{EndsAt: 32 << 10}, size)
				name := fmt.Sprint("f", size)
				source := map[string]string{"get": m.box + name, "sync": m.box}[command]
				code, out := m.run(command, source, m.got)
				if _, err := os.Stat(m.got + name); err == nil || code == 0 || !strings.Contains(out, "files once they are read") {
					t.Errorf("exit code %d, %v:\n%s", code, err, out)
				}
			})
		}
	}
}

func TestMailboxKeepsAFileWhoseNameIsTaken_Long(t *testing.T) {
	speedtest.Long(t)
	for _, command := range []string{
		"get FILE DST", "cp FILE DST", "mv FILE DST", "cp -r BOX DST", "mv -r BOX DST", "sync --remove-source BOX DST",
		"cp FILE SERVER", "mv FILE SERVER", "mv -r BOX SERVER",
	} {
		t.Run(command, func(t *testing.T) {
			t.Parallel()
			mailbox := &sftptest.DeleteOnRead{}
			m := newMailboxTest(t, mailbox, 1000)
			writeDated(t, m.got+"f1000", strings.Repeat("x", 1000), time.Now().Add(-24*time.Hour))
			server := httptest.NewServer(davHandler(m.got))
			defer server.Close()
			places := strings.NewReplacer("FILE", m.box+"f1000", "BOX", m.box, "DST", m.got, "SERVER", "webdav://"+server.Listener.Addr().String()+"/")
			code, out := m.run(strings.Fields(places.Replace(command + " --if-exists fail"))...)
			if opens := mailbox.Opens("box/f1000"); code == 0 || opens > 0 {
				t.Errorf("exit code %d after %d opens:\n%s", code, opens, out)
			}
		})
	}
}

// A comparison would consume a file that its recipient has not collected, or a new file that the destination lacks.
func TestCopyComparesNoFileOfAMailbox(t *testing.T) {
	for _, c := range []struct {
		command string
		same    bool
	}{
		{"put LOCAL BOX", true},
		{"put LOCAL BOX", false},
		{"cp BOX LOCAL", false},
		{"cp BOX LOCAL --checksum SUM", false},
	} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			m := newMailboxTest(t, &sftptest.DeleteOnRead{Empties: true}, 1000)
			local := m.files["f1000"]
			sum := fmt.Sprintf("sha256:%x", sha256.Sum256([]byte(local)))
			if !c.same {
				local = strings.Repeat("x", 1000)
			}
			writeDated(t, m.got+"f1000", local, time.Now().Add(-24*time.Hour))
			places := strings.NewReplacer("LOCAL", m.got+"f1000", "BOX", m.box+"f1000", "SUM", sum)
			code, out := m.run(strings.Fields(places.Replace(c.command))...)
			if left, err := os.ReadFile(filepath.Join(m.root, "box", "f1000")); code != 5 || string(left) != m.files["f1000"] {
				t.Errorf("exit code %d, want 5; the mailbox has %d of 1000 bytes: %v\n%s", code, len(left), err, out)
			}
		})
	}
}

func TestOutboxLeavesItsCopyInAMailbox(t *testing.T) {
	m := newMailboxTest(t, &sftptest.DeleteOnRead{})
	writeDated(t, m.got+"order", "order", time.Now().Add(-time.Hour))
	m.succeed("sync", "--remove-source", "--outbox", m.got, m.box)
	_, sourceErr := os.Stat(m.got + "order")
	if got, err := os.ReadFile(filepath.Join(m.root, "box", "order")); string(got) != "order" || sourceErr == nil {
		t.Errorf("the copy has %q: %v; the source: %v", got, err, sourceErr)
	}
}

func TestMoveToAMailboxKeepsOneCopy_Long(t *testing.T) {
	speedtest.Long(t)
	for _, command := range []string{"mv FILE BOX", "mv -r SRC BOX", "sync --remove-source SRC BOX"} {
		for _, empties := range []bool{false, true} {
			t.Run(fmt.Sprint(command, " empties ", empties), func(t *testing.T) {
				t.Parallel()
				m := newMailboxTest(t, &sftptest.DeleteOnRead{Empties: empties})
				writeDated(t, m.got+"order", "order", time.Now().Add(-time.Hour))
				places := strings.NewReplacer("FILE", m.got+"order", "SRC", m.got, "BOX", m.box)
				code, out := m.run(strings.Fields(places.Replace(command))...)
				if source, err := os.ReadFile(m.got + "order"); code == 0 || string(source) != "order" {
					t.Errorf("exit code %d, %v:\n%s", code, err, out)
				}
			})
		}
	}
}

// A sync looks at the first bytes of a large file on a web server, which may count as its delivery.
func TestLargeFileThatAWebServerSendsOnceFails(t *testing.T) {
	root := speedtest.MemoryDir(t)
	writeDated(t, filepath.Join(root, "once"), strings.Repeat("x", plan.LargeFile+1), time.Now().Add(-time.Hour))
	writeDated(t, filepath.Join(root, "stays"), "x", time.Now().Add(-time.Hour))
	dav := davHandler(root)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet && r.URL.Path == "/once" {
			w = removesAtHeader{w, filepath.Join(root, "once")}
		}
		dav.ServeHTTP(w, r)
	}))
	defer server.Close()
	code, out := runCommand(t, "sync", "webdav://"+server.Listener.Addr().String()+"/", speedtest.MemoryDir(t))
	if code != 7 || !strings.Contains(out, "deletes files once they are read") {
		t.Errorf("exit code %d:\n%s", code, out)
	}
}

// removesAtHeader removes a file when the response begins.
type removesAtHeader struct {
	http.ResponseWriter
	file string
}

func (w removesAtHeader) WriteHeader(status int) {
	_ = os.Remove(w.file)
	w.ResponseWriter.WriteHeader(status)
}

func TestMailboxThatLooksLikeOpenSSH(t *testing.T) {
	for _, command := range []string{"get", "sync"} {
		m := newMailboxTest(t, &sftptest.DeleteOnRead{LosesOpenFile: true}, 10)
		m.server.LikeOpenSSH.Store(true)
		m.server.OpenSSHExtensions.Store(true)
		source := m.box
		if command == "get" {
			source += "f10"
		}
		m.succeed(command, source, m.got, "--sftp-mode", "mailbox")
		if got, err := os.ReadFile(m.got + "f10"); string(got) != m.files["f10"] {
			t.Errorf("%s has stored %q (%v), want %q", command, got, err, m.files["f10"])
		}
	}
}
