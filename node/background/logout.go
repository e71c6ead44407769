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

// login describes how a process relates to systemd's user sessions, which determines whether it survives logout. It may
// run in a login session, or under the user's service manager, as desktop terminals and the login unit do. The zero
// value means neither.
type login struct {
	uid     string
	managed bool
}

// readLogin parses a file that contains a process's cgroup, such as a worker's lock file.
func readLogin(path string) login {
	cgroup, _ := os.ReadFile(path) // only Linux has cgroups
	if m := loginCgroup().FindStringSubmatch(string(cgroup)); m != nil {
		return login{uid: m[1], managed: m[2] == "user@"}
	}
	return login{}
}

// outlastLogout returns a command prefix that lets a worker survive logout, along with the cgroup that the worker will
// run in. If the worker would be killed with its session or terminal, the prefix uses systemd-run to move it to the
// user's systemd instance. That instance may stop at logout too, but the user can then still protect the worker by
// enabling lingering.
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

// WarnOfLogout calls warn if a worker would be killed when the user's last session ends.
func (f Folder) WarnOfLogout(ctx context.Context, warn func(string)) {
	files, _ := os.ReadDir(f.path()) // the folder does not exist before the first background job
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

// isKilled reports whether systemd kills this session's remaining processes at logout. By default, root's sessions are
// exempt.
func (l login) isKilled(ctx context.Context) bool {
	return l.uid != "" && l.uid != "0" && !l.managed && askLogind(ctx, "", "Manager", "KillUserProcesses") == "b true"
}

// hasEnded reports whether the user has logged out. No response from logind is treated as a logout, because logging out
// also kills busctl.
func (l login) hasEnded(ctx context.Context) bool {
	return l.uid != "" && slices.Contains([]string{`s "closing"`, ""}, askLogind(ctx, "/user/_"+l.uid, "User", "State"))
}

// askLogind returns a property of systemd-logind, or "".
func askLogind(ctx context.Context, object, kind, property string) string {
	const logind = "org.freedesktop.login1"
	answer, _ := askSystemd(ctx, "busctl", "get-property", logind, "/org/freedesktop/login1"+object, logind+"."+kind, property)
	return strings.TrimSpace(string(answer))
}

// askSystemd runs a systemd tool with a short timeout.
func askSystemd(ctx context.Context, words ...string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	return exec.CommandContext(ctx, words[0], words[1:]...).Output()
}
