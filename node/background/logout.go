package background

import (
	"context"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"godwit/internal/lazyregexp"
)

var cgroupFile = "/proc/self/cgroup" // tests replace it

var loginCgroup = lazyregexp.New(`/user-(\d+)\.slice/(user@|session-)`)

// login says where systemd keeps a process of a user: in a login session, or below the user's own manager, as with the
// terminals of a desktop and the login unit. It is zero for any other process.
type login struct {
	uid     string
	managed bool
}

// readLogin takes a file with the cgroup of a process. The lock of a worker is such a file.
func readLogin(path string) login {
	cgroup, _ := os.ReadFile(path) // only Linux has cgroups
	if m := loginCgroup().FindStringSubmatch(string(cgroup)); m != nil {
		return login{uid: m[1], managed: m[2] == "user@"}
	}
	return login{}
}

// outlastLogout returns the words to put before the command line of a worker, and the cgroup that the worker gets.
// A worker that would end with its session or its terminal moves to a scope of the user's manager. It does so even
// if that manager ends at logout too, because lingering then saves the worker whenever the user enables it.
func outlastLogout(ctx context.Context, supervised bool) (words []string, cgroup []byte) {
	if l := readLogin(cgroupFile); !supervised && (l.managed || l.isKilled(ctx)) {
		words = []string{"systemd-run", "--user", "--scope", "--quiet", "--collect", "--"}
		if cgroup, err := askSystemd(ctx, append(words, "cat", "/proc/self/cgroup")...); err == nil {
			return words, cgroup
		}
	}
	cgroup, _ = os.ReadFile(cgroupFile) // only Linux has cgroups
	return nil, cgroup
}

// WarnOfLogout calls warn if the user's last logout would end a worker.
func (f Folder) WarnOfLogout(ctx context.Context, warn func(string)) {
	files, _ := os.ReadDir(f.path()) // the folder is missing until work is sent to the background
	for _, file := range files {
		key, isLock := strings.CutSuffix(file.Name(), workerSuffix)
		if isLock && f.workerRunning(key) && readLogin(f.path(file.Name())).endsAtLogout(ctx) {
			warn("background jobs stop when you log out and resume at your next login; to keep them running, run 'loginctl enable-linger'")
			return
		}
	}
}

func (l login) endsAtLogout(ctx context.Context) bool {
	return l.isKilled(ctx) || (l.managed && askLogind(ctx, "/user/_"+l.uid, "User", "Linger") == "b false")
}

// isKilled reports whether systemd kills what this session leaves. By default it spares the sessions of root.
func (l login) isKilled(ctx context.Context) bool {
	return l.uid != "" && l.uid != "0" && !l.managed && askLogind(ctx, "", "Manager", "KillUserProcesses") == "b true"
}

// hasEnded reports whether the user has logged out. No answer counts as a logout, which ends busctl too.
func (l login) hasEnded(ctx context.Context) bool {
	return l.uid != "" && slices.Contains([]string{`s "closing"`, ""}, askLogind(ctx, "/user/_"+l.uid, "User", "State"))
}

// askLogind returns a property of systemd-logind, or "".
func askLogind(ctx context.Context, object, kind, property string) string {
	const logind = "org.freedesktop.login1"
	answer, _ := askSystemd(ctx, "busctl", "get-property", logind, "/org/freedesktop/login1"+object, logind+"."+kind, property)
	return strings.TrimSpace(string(answer))
}

// askSystemd runs a program of systemd, and gives up soon if that hangs.
func askSystemd(ctx context.Context, words ...string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	return exec.CommandContext(ctx, words[0], words[1:]...).Output()
}
