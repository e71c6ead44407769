package background

import (
	"context"
	"os/exec"
	"strings"
	"time"
)

// logindTimeout bounds a question to systemd-logind.
const logindTimeout = time.Second

// outlastLogout returns the words to put before the command line of a keeper, so that it survives the end of a login
// session. Most systems need none. Where systemd-logind kills what a session leaves, the keeper moves to the user's
// own manager if that outlasts the session too. Otherwise the user gets a warning, through warn if that is not nil.
func outlastLogout(ctx context.Context, v Variables, warn func(string)) []string {
	if v["XDG_SESSION_ID"] == "" || !logindSays(ctx, "", "Manager", "KillUserProcesses") {
		return nil
	}
	if program, err := exec.LookPath("systemd-run"); err == nil && logindSays(ctx, "/user/self", "User", "Linger") {
		return []string{program, "--user", "--scope", "--quiet", "--collect", "--"}
	}
	if warn != nil {
		warn("this system ends your processes when you log out, and the work then waits for your next login; " +
			"to prevent that for later commands, run 'loginctl enable-linger'")
	}
	return nil
}

// logindSays reports whether a property of systemd-logind is true.
func logindSays(ctx context.Context, object, kind, property string) bool {
	const logind = "org.freedesktop.login1"
	ctx, cancel := context.WithTimeout(ctx, logindTimeout)
	defer cancel()
	answer, err := exec.CommandContext(ctx, "busctl", "get-property", logind, "/org/freedesktop/login1"+object, logind+"."+kind, property).Output()
	return err == nil && strings.TrimSpace(string(answer)) == "b true"
}
