package sftp

import "time"

// A burst is the initial phase of a transfer of many small files. A login takes about ten round trips and a new
// connection starts slowly, so most bursts finish sooner without opening more connections. Sessions opened during a
// burst therefore share the existing connections. After the burst they are replaced by new connections, which add
// bandwidth.
const (
	// burstLogins is the duration of a burst, as a multiple of the time a login takes.
	burstLogins = 10
	// burstSessions is the maximum number of sessions per connection during a burst; OpenSSH allows ten by default.
	// Small files may use burstShared of them, leaving the rest for large files.
	burstSessions = 8
	burstShared   = 4
)

// noteSmallFile starts the burst phase the first time a small file arrives while even the least loaded session is busy.
func (g *group) noteSmallFile(least *session, u use) {
	if g.burstEnd.IsZero() && least.openSSH && int(least.users.Load()) >= least.spread(u) {
		g.burstEnd = time.Now().Add(burstLogins * least.conn.loginTime)
	}
}

func (g *group) inBurst() bool { return time.Now().Before(g.burstEnd) }

// mostShared returns how many shared sessions an account may open for operations of kind u. For listings and bursts of
// small files, it allows only as many as fit on one connection, to avoid further logins.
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
