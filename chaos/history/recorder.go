package history

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"
)

// Recorder collects events as they happen, and writes each to a file as a line of JSON, for
// debugging. It is safe for concurrent use. A nil Recorder records nothing.
type Recorder struct {
	began time.Time

	mu     sync.Mutex // guards the fields below
	events []Event
	out    *os.File
	failed error // first error; stops further writes
}

// Create creates the file and records the parameters of the run. All times are relative to this
// call.
func Create(path string, run Run) (*Recorder, error) {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, fmt.Errorf("create a history: %w", err)
	}
	r := &Recorder{began: time.Now(), out: f}
	r.Add(Event{Run: &run})
	return r, nil
}

// Now returns the time since the run started.
func (r *Recorder) Now() time.Duration {
	if r == nil {
		return 0
	}
	return time.Since(r.began)
}

// Add records an event. If its At is 0, the current time is used.
func (r *Recorder) Add(e Event) {
	if r == nil {
		return
	}
	if e.At == 0 {
		e.At = r.Now()
	}
	line, err := json.Marshal(e)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.events = append(r.events, e)
	if r.failed != nil {
		return
	}
	if err == nil {
		_, err = r.out.Write(append(line, '\n'))
	}
	r.failed = err
}

// Close closes the file and returns the recorded history.
func (r *Recorder) Close() (*History, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if err := errors.Join(r.failed, r.out.Close()); err != nil {
		return nil, fmt.Errorf("record a history: %w", err)
	}
	r.failed = os.ErrClosed
	return New(r.events), nil
}
