// Package metered queries NetworkManager to determine whether the network connection is metered.
package metered

import (
	"context"
	"os/exec"
	"strings"
	"sync/atomic"
	"time"
)

// NetworkManager is polled every pollInterval, with a timeout of askTimeout.
const (
	pollInterval = 10 * time.Second
	askTimeout   = 3 * time.Second
)

// Watcher tracks whether the connection is metered. It polls only while a job needs the result. It is safe for
// concurrent use.
type Watcher struct {
	ask     func(context.Context) bool
	changed func()
	// answer is the cached result, or nil while NetworkManager is not being polled.
	answer atomic.Pointer[bool]
	// wanted is set if Metered was called since the last poll.
	wanted atomic.Bool
	// asking acts as a mutex and is held while Metered queries NetworkManager. started signals Watch to begin polling.
	asking, started chan struct{}
}

// New returns a Watcher. It calls changed when waiting jobs should call [Watcher.Metered] again.
func New(changed func()) *Watcher {
	return &Watcher{ask: askNetworkManager, changed: changed, asking: make(chan struct{}, 1), started: make(chan struct{}, 1)}
}

// Metered reports whether the connection is metered. It returns false without NetworkManager or busctl.
//
// The first call waits for NetworkManager, usually for a few milliseconds. Guessing instead would either start a
// transfer on a metered connection or pause it on every unmetered one. Later calls return the result of the last poll.
func (w *Watcher) Metered() bool {
	w.wanted.Store(true)
	if answer := w.answer.Load(); answer != nil {
		return *answer
	}
	w.asking <- struct{}{}
	defer func() { <-w.asking }()
	if answer := w.answer.Load(); answer != nil { // another caller got the result in the meantime
		return *answer
	}
	metered := w.ask(context.Background())
	w.answer.Store(&metered)
	select {
	case w.started <- struct{}{}:
	default:
	}
	return metered
}

// Watch polls NetworkManager while jobs need the result, until ctx is done.
func (w *Watcher) Watch(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-w.started:
			w.poll(ctx)
		}
	}
}

// poll queries NetworkManager periodically until a full interval passes without a call to Metered. Running jobs call
// Metered regularly, and waiting jobs call it in response to the changed callback.
func (w *Watcher) poll(ctx context.Context) {
	defer w.answer.Store(nil)
	tick := time.Tick(pollInterval)
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick:
		}
		if !w.wanted.Swap(false) {
			return
		}
		metered := w.ask(ctx)
		if ctx.Err() != nil { // busctl was killed, and the connection may still be metered
			return
		}
		if wasMetered := w.answer.Swap(&metered); *wasMetered {
			w.changed()
		}
	}
}

// askNetworkManager reads the Metered property, which is 1 for "yes" and 3 for "guessed yes", as on a phone's hotspot.
func askNetworkManager(ctx context.Context) bool {
	const name = "org.freedesktop.NetworkManager"
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, "busctl", "--system", "get-property", name, "/org/freedesktop/NetworkManager", name, "Metered")
	cmd.WaitDelay = time.Second
	out, _ := cmd.Output() // the output is empty on error
	value := strings.TrimSpace(string(out))
	return value == "u 1" || value == "u 3"
}
