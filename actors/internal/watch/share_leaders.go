package watch

import "sync"

// maxLeaders is the maximum number of known leaders. When it is reached, all leaders are forgotten.
const maxLeaders = 10_000

// Leaders has the leading transfer of each key. The zero value is ready; it is safe for concurrent
// use.
type Leaders struct {
	mu    sync.Mutex
	byKey map[string]string
}

// Lead returns the leader of a key. lost is a leader that the caller could not use, if any. If the
// key has no leader, or its leader is lost, the transfer id becomes the leader.
func (l *Leaders) Lead(key []byte, id, lost string) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	leader, found := l.byKey[string(key)]
	if found && leader != lost {
		return leader
	}
	if l.byKey == nil || len(l.byKey) >= maxLeaders {
		l.byKey = map[string]string{}
	}
	l.byKey[string(key)] = id
	return id
}
