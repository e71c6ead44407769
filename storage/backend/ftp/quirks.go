package ftp

import (
	"sync"
	"sync/atomic"
	"time"
)

const (
	// maxBreaks is how many times a command may cause a disconnect before it is skipped.
	maxBreaks = 2
	// quirksLifetime is how long quirks are cached. maxServers limits the number of servers in the cache.
	quirksLifetime = time.Hour
	maxServers     = 1024
)

// quirks records the behavior that connections have observed on one server. It is safe for
// concurrent use.
type quirks struct {
	since time.Time
	// sessions counts the connections that are logged in.
	sessions atomic.Int32
	// takesPaths is set once the server has described a file outside the current folder.
	takesPaths atomic.Bool
	// pasvFirst is set if PASV worked after EPSV failed.
	pasvFirst atomic.Bool

	mu sync.Mutex
	// breaks counts, for each command, how often the server closed the connection instead of replying. It is set to -1
	// once the server replies to the command, which shows that the command is safe to send.
	breaks map[string]int
}

// quirksOf returns the known quirks of the server that the account connects to.
func (c *Client) quirksOf(to account) *quirks {
	c.mu.Lock()
	defer c.mu.Unlock()
	q := c.quirks[to]
	if q == nil || time.Since(q.since) > quirksLifetime {
		if len(c.quirks) >= maxServers {
			clear(c.quirks)
		}
		q = &quirks{since: time.Now(), breaks: map[string]int{}}
		c.quirks[to] = q
	}
	return q
}

// record records whether a command caused a disconnect.
func (q *quirks) record(command string, broke bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if !broke {
		q.breaks[command] = -1
	} else if q.breaks[command] >= 0 {
		q.breaks[command]++
	}
}

// breaksOn reports whether the server has disconnected every time it received command, and at least maxBreaks times.
func (q *quirks) breaksOn(command string) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.breaks[command] >= maxBreaks
}

// passiveCommands returns the commands that request a data connection, in the order to try them.
func (q *quirks) passiveCommands() [2]string {
	if q.pasvFirst.Load() {
		return [2]string{"PASV", "EPSV"}
	}
	return [2]string{"EPSV", "PASV"}
}
