//go:build integration || race

package systemtest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"testing/fstest"

	"golang.org/x/crypto/ssh"

	"godwit/internal/speedtest"
	"godwit/internal/subprocess"
	"godwit/node/config"
	"godwit/storage/backend/sftp/sftptest"
)

// TestSyncExample runs the sync of docs/client.md.
func TestSyncExample(t *testing.T) {
	t.Parallel()
	for _, program := range []string{"bash", "curl", "jq"} {
		speedtest.Program(t, program)
	}
	b := startBad(t, nil)
	if err := os.CopyFS(b.root, fstest.MapFS{"in/a": {Data: []byte("a")}, "in/b/c": {Data: []byte("c")}}); err != nil {
		t.Fatal(err)
	}
	run := func(source string) (string, error) {
		cmd := exec.CommandContext(t.Context(), "../../docs/examples/sync.sh", "http://"+b.Addr(), "file://"+b.root+source, "file://"+b.root+"/out")
		cmd.Env = append(os.Environ(), "no_proxy=*", "TOKEN=")
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
	if out, err := run("/in"); err != nil || out != "planned NEW a\nplanned NEW b/c\ndone NEW a\ndone NEW b/c\n" {
		t.Errorf("a sync: %v\n%s", err, out)
	}
	if content, err := os.ReadFile(b.root + "/out/b/c"); string(content) != "c" {
		t.Errorf("the copy has %q, %v", content, err)
	}
	if out, err := run("/missing"); err == nil || !strings.Contains(out, "FAILED") {
		t.Errorf("a missing source: %v\n%s", err, out)
	}
	if left := b.want("", "SyncService/ListSyncs", "{}"); strings.Contains(left.body, `"name"`) {
		t.Errorf("a sync is left: %s", left.body)
	}
}

func TestMisplacedFieldsGetAdvice(t *testing.T) {
	t.Parallel()
	b := startBad(t, nil)
	for request, want := range map[string]string{
		`{"sync": {"source": {}}}`:                        "unknown field source; it belongs in sync.template",
		`{"destination": {}}`:                             "it belongs in sync.template",
		`{"name": "a"}`:                                   "it belongs in sync",
		`{"sync": {"exclude": []}}`:                       "it belongs in sync.filter",
		`{"sync": {"colour": 1}}`:                         "unknown field colour",
		`{"sync": {"template": {"source": "file:///a"}}}`: `such as {"url": "…"}`,
	} {
		if got := fmt.Sprint(b.ask("SyncService/CreateSync", request).field("message")); !strings.HasSuffix(got, want) {
			t.Errorf("%s: %q, want %q at its end", request, got, want)
		}
	}
}

// TestNightlyExample runs the script of docs/nightly.md after a sync.
func TestNightlyExample(t *testing.T) {
	t.Parallel()
	if runtime.GOOS != "linux" {
		t.Skip("commands run only on Linux")
	}
	speedtest.Program(t, "/usr/bin/jq")
	script, err := filepath.Abs("../../docs/examples/after-sync.sh")
	if err != nil {
		t.Fatal(err)
	}
	b := startBad(t, func(c *config.Config) {
		c.Commands = map[string]subprocess.Config{"after-sync": {Argv: []string{"/bin/sh", script}}}
	})
	if err := os.CopyFS(filepath.Join(b.root, "source"), os.DirFS(filepath.Dir(script))); err != nil {
		t.Fatal(err)
	}
	files, err := os.ReadDir(filepath.Join(b.root, "source"))
	if err != nil {
		t.Fatal(err)
	}
	b.want("", "SyncService/CreateSync", fmt.Sprintf(`{"run": true, "sync": {"name": "nightly", "exec": "after-sync",
		"template": {"source": {"url": "file://%[1]s/source"}, "destination": {"url": "file://%[1]s/mirror"}}}}`, b.root))
	b.until("TaskService/ListTasks", "{}", func(a answer) bool {
		return strings.Contains(a.body, fmt.Sprint(len(files), " files have changed"))
	})
}

// TestInboxExample runs the inbox of docs/inbox.md with its script.
func TestInboxExample(t *testing.T) {
	t.Parallel()
	if runtime.GOOS != "linux" {
		t.Skip("commands run only on Linux")
	}
	for _, program := range []string{"jq", "gpg", "gpg-agent"} {
		speedtest.Program(t, "/usr/bin/"+program)
	}
	script, err := filepath.Abs("../../docs/examples/unpack.sh")
	if err != nil {
		t.Fatal(err)
	}
	work := t.TempDir()
	env := map[string]string{"IN": work + "/in", "OUT": work + "/out", "GNUPGHOME": t.TempDir()}
	shell := func(line string) string {
		t.Helper()
		cmd := exec.Command("/bin/bash", "-e", "-o", "pipefail", "-c", line)
		cmd.Dir = work
		cmd.Env = []string{"PATH=/usr/bin:/bin", "GNUPGHOME=" + env["GNUPGHOME"]}
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v, want exit code 0\n%s", line, err, out)
		}
		return string(out)
	}
	t.Cleanup(func() { shell("gpgconf --kill gpg-agent") })
	shell("mkdir partner; gpg --batch --disable-dirmngr --passphrase '' --quick-generate-key inbox future-default")
	const send = "; tar -cz day | gpg --batch --disable-dirmngr --encrypt --recipient inbox >'partner/the day.tar.gz.gpg'"

	server := sftptest.New(t, work+"/partner", nil)
	b := startBad(t, func(c *config.Config) {
		c.FileRoots = []string{work}
		c.Commands = map[string]subprocess.Config{"unpack": {Argv: []string{"/bin/bash", script}, Env: env}}
	})
	b.want("", "RemoteService/CreateRemote", fmt.Sprintf(`{"remote": {"name": "partner", "url": "sftp://%s/~/", "user": %q,
		"secret": {"password": %q}, "hostKey": %q}}`, server.Addr, sftptest.User, sftptest.Password, ssh.FingerprintSHA256(server.HostKey)))
	awaitTask := func(text string) answer {
		t.Helper()
		return b.until("TaskService/ListTasks", "{}", func(a answer) bool { return strings.Contains(a.body, text) })
	}
	shell("echo Monday >day" + send)
	b.want("", "SyncService/CreateSync", fmt.Sprintf(`{"run": true, "sync": {"name": "inbox", "exec": "unpack", "removeSource": true,
		"stableFor": "0.1s", "every": "60s", "filter": {"include": ["*.tar.gz.gpg"]},
		"template": {"source": {"url": "partner:"}, "destination": {"url": "file://%s/"}}}}`, env["IN"]))
	awaitTask("unpacked the day.tar.gz.gpg")

	// The name is used again, and a damaged file does not hold up the next one.
	shell("echo damaged >partner/bad.tar.gz.gpg; echo Tuesday >day" + send)
	b.want("", "SyncService/RunSync", `{"name": "inbox"}`)
	tasks := awaitTask(`cannot unpack bad.tar.gz.gpg\nunpacked the day.tar.gz.gpg`)
	if got := shell("cat out/*/*/files/day | sort; find partner in -type f"); got != "Monday\nTuesday\n" {
		t.Errorf("the results and the files that are left: %q", got)
	}

	// A repeated task finishes the repaired file, and leaves a later file to its own task.
	shell("cd out/*/bad*; cp ../the*/original original")
	shell("echo later >'in/the day.tar.gz.gpg'")
	for _, task := range tasks.field("tasks").([]any) {
		b.ask("TaskService/RedeliverTask", fmt.Sprintf(`{"id": %q}`, task.(map[string]any)["id"]))
	}
	awaitTask("unpacked bad.tar.gz.gpg")
	if got := shell("cat out/*/*/files/day | sort; cat in/*"); got != "Monday\nTuesday\nTuesday\nlater\n" {
		t.Errorf("the results after a repetition: %q", got)
	}
}
