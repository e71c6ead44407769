package sftp

import "time"

// A burst is the beginning of many small files. A login takes about ten round trips, and its connection starts
// slowly, so most bursts would end sooner without one. During a burst, further sessions therefore use the connections
// that exist. Afterwards they make way for new connections, which add bandwidth.
const (
	// burstLogins is the length of a burst, in multiples of the time that a login takes.
	burstLogins = 5
	// burstSessions is how many sessions a connection may have during a burst; OpenSSH allows ten by default.
	// Small files take burstShared of them, and leave the others to large files.
	burstSessions = 8
	burstShared   = 4
)

// noteSmallFile begins the burst of a group when a small file first finds the least used session crowded.
func (g *group) noteSmallFile(least *session, u use) {
	if g.burstEnd.IsZero() && least.openSSH && int(least.users.Load()) >= least.spread(u) {
		g.burstEnd = time.Now().Add(burstLogins * least.conn.loginTime)
	}
}

func (g *group) inBurst() bool { return time.Now().Before(g.burstEnd) }

// mostShared returns the number of shared sessions from which a user opens no other, to avoid a login.
func (g *group) mostShared(u use, most limits) int {
	switch {
	case u == useList:
		return maxSessions
	case g.inBurst() && most.users == maxUsers:
		return burstShared
	}
	return most.sessions
}

// sessionsPerConnection returns how many sessions a connection may have with a new one.
func (g *group) sessionsPerConnection() int {
	if g.inBurst() {
		return burstSessions
	}
	return maxSessions
}
