package sftp

import "time"

// A burst is the initial phase of transferring many small files. A login takes about ten round trips and a new
// connection starts slowly, so most bursts finish sooner without one. During a burst, new sessions therefore use the
// existing connections. Afterwards they are replaced by new connections, which add bandwidth.
const (
	// burstLogins is the duration of a burst, as a multiple of the time a login takes.
	burstLogins = 5
	// burstSessions is the maximum number of sessions per connection during a burst; OpenSSH allows ten by default.
	// Small files may use burstShared of them, leaving the rest for large files.
	burstSessions = 8
	burstShared   = 4
)

// noteSmallFile starts the group's burst the first time a small file finds that even the least used session is busy.
func (g *group) noteSmallFile(least *session, u use) {
	if g.burstEnd.IsZero() && least.openSSH && int(least.users.Load()) >= least.spread(u) {
		g.burstEnd = time.Now().Add(burstLogins * least.conn.loginTime)
	}
}

func (g *group) inBurst() bool { return time.Now().Before(g.burstEnd) }

// mostShared returns the number of shared sessions at which a caller stops opening more, to avoid another login.
func (g *group) mostShared(u use, most limits) int {
	switch {
	case u == useList:
		return maxSessions
	case g.inBurst() && most.users == maxUsers:
		return burstShared
	}
	return most.sessions
}

// sessionsPerConnection returns the current limit on sessions per connection.
func (g *group) sessionsPerConnection() int {
	if g.inBurst() {
		return burstSessions
	}
	return maxSessions
}
