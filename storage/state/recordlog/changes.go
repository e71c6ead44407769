package recordlog

import (
	"maps"
	"slices"
)

// TrackChanges makes the log remember the keys for [Log.Changes].
func (l *Log) TrackChanges() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.changes = map[string]struct{}{}
}

// Changes returns the keys that other processes have written or deleted since the last call. It may return more.
func (l *Log) Changes() []string {
	_ = l.refresh() // reading a record reports the error
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.changes) == 0 {
		return nil
	}
	keys := slices.Collect(maps.Keys(l.changes))
	l.changes = map[string]struct{}{}
	return keys
}

// noteChanges remembers the keys that differ in next, a file with which another process has replaced the log. The
// caller must hold mu.
func (l *Log) noteChanges(next *view) {
	if l.changes == nil {
		return
	}
	for _, pair := range [][2]*view{{l.view, next}, {next, l.view}} {
		pair[0].keys.ascend("", func(s location) bool {
			if other, _ := pair[1].keys.get(s.key); other.seq != s.seq {
				l.changes[s.key] = struct{}{}
			}
			return true
		})
	}
}
