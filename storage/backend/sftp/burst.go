package sftp

import "time"

// A burst is the beginning of many small downloads. A login takes about ten round trips, and its connection starts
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

// noteReader begins the burst of a group when a small download first finds the least used session crowded.
func (g *group) noteReader(least *session) {
	if g.burstEnd.IsZero() && least.openSSH && least.users.Load() >= spreadFast {
		g.burstEnd = time.Now().Add(burstLogins * least.conn.loginTime)
	}
}

func (g *group) inBurst() bool { return time.Now().Before(g.burstEnd) }

// mostShared returns the number of shared sessions from which a user opens no other, to avoid a login.
func (g *group) mostShared(u use, most limits) int {
	switch {
	case u == useList:
		return maxSessions
	case u == useRead && g.inBurst() && most.users == maxUsers:
		return burstShared
	}
	return most.sessions
}

// sessionsPerConnection returns how many sessions a connection may have with a new one for a use.
func (g *group) sessionsPerConnection(u use) int {
	if g.inBurst() && u != useWrite {
		return burstSessions
	}
	return maxSessions
}
