package recordlog

import "os"

// Faults changes what the system does, for tests outside the package.
type Faults struct {
	// MinGarbage, when positive, is how many bytes of garbage a log may hold.
	MinGarbage int64
	// Step is called after each step of a compaction.
	Step func(string)
	// Sync replaces the sync of a file.
	Sync func(*os.File) error
}

// Inject applies f. The log must not be in use.
func (l *Log) Inject(f Faults) {
	if f.MinGarbage > 0 {
		l.minGarbage = f.MinGarbage
	}
	if f.Step != nil {
		l.sys.step = f.Step
	}
	if f.Sync != nil {
		l.sys.sync = f.Sync
	}
}

// Generation returns the generation of the log, which begins with 1 and grows with each
// compaction.
func (l *Log) Generation() uint64 {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.view.header.generation
}

// WaitForCompaction waits until this process is neither compacting nor about to compact. The
// decision to compact is made shortly after a write has returned.
func (l *Log) WaitForCompaction() {
	l.queue.busy.Lock()
	//nolint:staticcheck // empty on purpose: the decision is made while it is held
	l.queue.busy.Unlock()
	l.background.Wait()
}

// Root returns the folder of the log.
func (l *Log) Root() string { return l.root }
