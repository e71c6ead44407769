package background

import (
	"context"
	"errors"
	"io"
	"os"
	"slices"
	"time"

	"godwit/node"
	"godwit/node/config"
)

// Worker gives a worker process access to its folder and tickets.
type Worker struct {
	Folder
	setup setup
	// locks are held until the process exits. They are kept here because the garbage collector closes files.
	locks []*os.File
	// ended is set once the worker holds the start lock for its exit, so that it gets no more tickets.
	ended bool
	// found lists the tickets left by an earlier worker with the same key.
	found []Name
}

// BecomeWorker initializes this process as a worker. It reads the settings from input.
func (f Folder) BecomeWorker(input io.Reader) (*Worker, error) {
	s, err := readSetup(input)
	if err != nil {
		return nil, err
	}
	closeInherited()
	setUmask(s.Environment.Umask)
	k := &Worker{Folder: f, setup: s, locks: []*os.File{os.NewFile(workerLockFD, "lock")}}
	k.found, _ = k.Tickets() // the next call to Tickets reports the error
	return k, nil
}

// Configure applies the worker's settings to cfg.
func (k *Worker) Configure(cfg *node.EmbedConfig) {
	cfg.Keeper = k.setup.Key
	cfg.Cookies = k.setup.Cookies
	cfg.Group = k.setup.Environment.Group
	cfg.Slots = k.setup.Environment.Slots
	cfg.MemoryBudget = config.ByteSize(k.setup.Environment.MemoryBudget)
}

// Resumed reports whether the worker was started to resume an earlier worker's jobs.
func (k *Worker) Resumed() bool { return k.setup.Revived }

// Inherited reports whether a ticket belonged to an earlier worker, so that its jobs were unmonitored for some time.
func (k *Worker) Inherited(name Name) bool { return k.Resumed() || slices.Contains(k.found, name) }

// Tickets lists the worker's tickets.
func (k *Worker) Tickets() ([]Name, error) {
	names, err := k.names()
	return slices.DeleteFunc(names, func(name Name) bool { return name.Owner != k.setup.Key }), err
}

// Park changes a ticket's owner to [Paused], [Waiting] or [Failed]. problem is shown to the user, and may be "".
func (k *Worker) Park(t *Ticket, owner, problem string) error {
	if !k.exists(t.Name) {
		return nil // a repeated command replaced it
	}
	if problem != "" {
		t.Problem = problem
		t.Since = time.Now()
		if err := k.write(t); err != nil {
			return err
		}
	}
	return k.move(t.Name, owner)
}

// Retire reports whether the worker has no tickets and no command is about to give it one. If so, the process must
// exit. No other worker can start until then, because a command would submit its jobs to a node that is stopping.
func (k *Worker) Retire(ctx context.Context) (bool, error) {
	start, err := k.lockStart(ctx)
	if err != nil {
		return false, err
	}
	// A command writes its ticket before it releases the users lock, so the order of these two checks matters.
	busy := k.hasUsers(k.setup.Key)
	tickets, err := k.Tickets()
	if busy || len(tickets) > 0 || err != nil {
		release(start)
		return false, err
	}
	k.end(start)
	return true, nil
}

// Stop handles a termination signal by parking all tickets until the next boot or an explicit request. After a logout
// the tickets are left idle instead, as after a crash. The process must then exit. Later calls do nothing.
func (k *Worker) Stop(ctx context.Context) error {
	if k.ended {
		return nil
	}
	owner := stoppedPrefix + bootID()
	if readLogin(cgroupFile).hasEnded(ctx) {
		owner = k.setup.Key
	}
	start, err := k.lockStart(ctx)
	if err != nil {
		return err
	}
	tickets, err := k.Tickets()
	for _, name := range tickets {
		err = errors.Join(err, k.move(name, owner))
	}
	k.end(start)
	return err
}

func (k *Worker) end(start *os.File) {
	k.ended = true
	k.locks = append(k.locks, start)
	k.forget(k.setup.Key)
}

// Close releases the worker's locks. Call it after detaching from the node.
func (k *Worker) Close() {
	for _, lock := range k.locks {
		release(lock)
	}
}
