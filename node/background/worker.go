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
	// locks are held until the process exits. References are kept here to stop the garbage collector from closing the
	// files.
	locks []*os.File
	// ended is set once the worker has committed to exiting. It then holds the start lock, so that no command can hand
	// it more jobs.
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
	cfg.Worker = k.setup.Key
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

// Park sets a ticket aside by changing its owner to [Paused], [Waiting] or [Failed]. problem is an optional explanation
// for the user.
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

// Retire reports whether the worker has no tickets and none are about to arrive, in which case the process must exit.
// No other worker can start until it does, so that commands do not submit jobs to a node that is shutting down.
func (k *Worker) Retire(ctx context.Context) (bool, error) {
	start, err := k.lockStart(ctx)
	if err != nil {
		return false, err
	}
	// Check for commands that are about to hand over jobs before listing the tickets. A command writes its ticket
	// before it releases its lock, so checking in this order cannot miss one.
	busy := k.hasUsers(k.setup.Key)
	tickets, err := k.Tickets()
	if busy || len(tickets) > 0 || err != nil {
		release(start)
		return false, err
	}
	k.end(start)
	return true, nil
}

// Stop handles a termination signal by suspending all tickets until the next boot or until they are explicitly resumed.
// If the user has logged out, the tickets are instead left to be resumed as after a crash. The process must exit after
// Stop returns. Subsequent calls do nothing.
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
