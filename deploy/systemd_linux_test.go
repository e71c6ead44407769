//go:build integration

package deploy_test

import (
	"crypto/rand"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"godwit/internal/cloudtest"
	"godwit/internal/speedtest"
)

// machineFiles are the files that the manual asks for, and those that replace the rest of a system.
var machineFiles = map[string]string{
	"etc/passwd":         "root:x:0:0::/:\ngodwit:x:900:900::/:\n",
	"etc/group":          "root:x:0:\ngodwit:x:900:\ngodwit-admin:x:902:\n",
	"etc/os-release":     "ID=test\n",
	"etc/godwit/keys/ca": "",
	"etc/godwit/token":   "the-token-of-the-package\n",
	"log":                "",
	"srv/www/file":       "content",

	"etc/systemd/system/sysinit.target":                 "[Unit]\n",
	"etc/systemd/system/godwit.service.d/override.conf": "[Service]\nReadWritePaths=/srv/files\nStandardOutput=append:/log\n",
	"etc/systemd/system/basic.target":                   "[Unit]\n",
	"etc/systemd/system/network-online.target":          "[Unit]\nWants=web.service\n",
	"etc/systemd/system/web.service":                    "[Service]\nType=forking\nExecStart=/usr/bin/busybox httpd -p 127.0.0.1:80 -h /srv/www\n",
}

// unitConfig is appended to the sample configuration. Node.js needs memory that is both writable and executable.
const unitConfig = `
file-root: [/srv/files]
egress-allow: [127.0.0.0/8]
commands:
  node:
    argv: [/usr/bin/node, -e, 'require("fs").writeFileSync("/srv/files/by-node", "done")']
  shell:
    argv: [/bin/sh, -ec, 'cd "$(mktemp -d)"; tar -czf a.tgz -C /srv/files shell; tar -xzf a.tgz; cp -a shell /srv/files/by-shell']
  outside:
    argv: [/bin/sh, -c, '! touch /srv/open/file']
`

// machine is a container in which systemd runs godwit.service.
type machine struct {
	t    *testing.T
	root string
	pid  int
}

// TestUnit_Long runs jobs on a node that systemd started with the unit of the Debian package.
func TestUnit_Long(t *testing.T) {
	speedtest.Long(t)
	if err := exec.Command("unshare", "--mount", "--net", "true").Run(); err != nil {
		t.Skipf("cannot create namespaces: %v", err)
	}
	for _, program := range []string{"/lib/systemd/systemd", "/usr/bin/busybox", "/usr/bin/node"} {
		speedtest.Program(t, program)
	}
	m := boot(t)
	const asColleague = "setpriv --reuid 901 --regid 900 --clear-groups "
	for _, step := range []struct{ name, script string }{
		{"the group reads a download", `
			godwit get http://127.0.0.1/file /srv/files/new/file
			test "$(` + asColleague + `cat /srv/files/new/file)" = content
			test "$(stat -c %a /srv/files/new/file)" = 640`},
		{"the state is private", `
			test -f /var/lib/godwit/secrets.key
			` + asColleague + `test ! -x /var/lib/godwit/`},
		{"only the token's group is served", `
			setpriv --reuid 901 --regid 902 --clear-groups godwit transfer ls
			` + asColleague + `test ! -r /etc/godwit/token
			` + asColleague + `env -u GODWIT_API_TOKEN_FILE godwit transfer ls || status=$?
			test "$status" = 3`},
		{"a large folder", `
			mkdir /srv/files/large
			(cd /srv/files/large && seq -f scan-%05g.tif 20000 | xargs touch)
			godwit sync /srv/files/large/ /srv/files/copy/ --include 'scan-2*' --retries 0
			test "$(ls /srv/files/copy)" = scan-20000.tif`},
		{"tasks", `
			for name in node shell outside; do
				godwit completion create $name --exec $name
				godwit get http://127.0.0.1/file /srv/files/$name --completion-group $name
				godwit completion enable $name
				godwit completion wait $name --timeout 1m
			done
			test "$(cat /srv/files/by-node /srv/files/by-shell)" = donecontent`},
		{"a restart", `
			godwit get http://127.0.0.1/file /srv/files/kept --id kept
			systemctl reload godwit
			systemctl restart godwit
			godwit transfer show kept`},
		{"without a token, only root is served", `
			sed -i /^api-token-file/d /etc/godwit/godwit.yaml
			systemctl restart godwit
			unset GODWIT_API_TOKEN_FILE
			godwit transfer show kept
			` + asColleague + `godwit transfer ls || status=$?
			test "$status" = 3`},
	} {
		if out, err := m.sh(step.script); err != nil {
			t.Errorf("%s: %v\n%s", step.name, err, out)
		}
	}
}

func boot(t *testing.T) *machine {
	umask := syscall.Umask(0o022)
	defer syscall.Umask(umask)
	m := &machine{t: t, root: filepath.Join(t.TempDir(), "root")}
	for name, content := range machineFiles {
		m.write(name, content)
	}
	m.write("etc/systemd/system/godwit.service", string(read(t, "systemd/godwit.service")))
	m.write("etc/godwit/godwit.yaml", string(read(t, "systemd/godwit.yaml"))+unitConfig)
	m.write("etc/godwit/environment", strings.Join(cloudtest.Environ(nil), "\n"))
	const prepare = `go build -ldflags=-w -o "$0/program/" godwit/cmd/godwit
		chgrp 902 "$0/etc/godwit/token"
		chmod 640 "$0/etc/godwit/token"
		install -d -o 900 -g 900 -m 750 "$0/srv/files" "$0/srv/open"`
	if out, err := exec.CommandContext(t.Context(), "sh", "-ec", prepare, m.root).CombinedOutput(); err != nil {
		t.Fatalf("preparing the root folder: %v\n%s", err, out)
	}

	cmd := exec.CommandContext(t.Context(), "testdata/boot-systemd.sh", m.root, newCgroup(t))
	cmd.Stderr = os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags: syscall.CLONE_NEWPID | syscall.CLONE_NEWNS | syscall.CLONE_NEWNET | syscall.CLONE_NEWUTS | syscall.CLONE_NEWIPC,
		Pdeathsig:  syscall.SIGKILL,
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	m.pid = cmd.Process.Pid
	log := filepath.Join(m.root, "log")
	t.Cleanup(func() {
		cmd.Wait()
		if t.Failed() {
			t.Logf("the log of systemd and the node:\n%s", read(t, log))
		}
	})
	// Until then, nsenter could still find this machine's root folder and its systemd.
	await(t, "the node", func() bool { return strings.Contains(string(read(t, log)), "node is ready") })
	return m
}

// newCgroup creates a control group below that of the test.
func newCgroup(t *testing.T) string {
	mounts, err := exec.Command("findmnt", "--noheadings", "--first-only", "--types", "cgroup2", "--output", "TARGET").Output()
	if err != nil {
		t.Fatalf("cannot find a cgroup2 mount: %v", err)
	}
	_, own, _ := strings.Cut("\n"+string(read(t, "/proc/self/cgroup")), "\n0::")
	path := filepath.Join(strings.TrimSpace(string(mounts)), strings.TrimSpace(own), "godwit-test-"+rand.Text())
	if err := os.Mkdir(path, 0o755); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		// A group stays busy for a moment after its last process has exited.
		const remove = `until find "$0" -type d -delete; do sleep 0.1; done`
		if out, err := exec.Command("timeout", "30", "sh", "-c", remove, path).CombinedOutput(); err != nil {
			t.Errorf("removing the control group: %v\n%s", err, out)
		}
	})
	return path
}

func (m *machine) write(name, content string) {
	path := filepath.Join(m.root, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		m.t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(content), 0o644); err != nil {
		m.t.Fatal(err)
	}
}

// sh runs a script as root in the container.
func (m *machine) sh(script string) ([]byte, error) {
	cmd := exec.CommandContext(m.t.Context(), "nsenter", "--all", "--target", strconv.Itoa(m.pid), "sh", "-exc", "umask 022\n"+script)
	cmd.Env = cloudtest.Environ(nil, "PATH=/usr/bin", "HOME=/home", "GODWIT_SERVER=http://127.0.0.1:7480", "GODWIT_API_TOKEN_FILE=/etc/godwit/token")
	return cmd.CombinedOutput()
}
