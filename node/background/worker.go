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

// Worker is the view that a worker has of its folder.
type Worker struct {
	Folder
	setup setup
	// locks are held until the process exits. They are kept here because the garbage collector closes files.
	locks []*os.File
	// ended reports that the worker holds the start lock, and gets no more tickets.
	ended bool
	// found has the tickets that an earlier worker with the same key has left.
	found []Name
}

// BecomeWorker makes this process the worker that another one has started. It reads the settings from input.
func (f Folder) BecomeWorker(input io.Reader) (*Worker, error) {
	s, err := readSetup(input)
	if err != nil {
		return nil, err
	}
	closeInherited()
	setUmask(s.Environment.Umask)
	k := &Worker{Folder: f, setup: s, locks: []*os.File{os.NewFile(workerLockFD, "lock")}}
	k.found, _ = k.Tickets() // the next look at the tickets reports the error
	return k, nil
}

// Configure adds the settings of the worker to those that this process would attach with.
func (k *Worker) Configure(cfg *node.EmbedConfig) {
	cfg.Keeper = k.setup.Key
	cfg.Cookies = k.setup.Cookies
	cfg.Group = k.setup.Environment.Group
	cfg.Slots = k.setup.Environment.Slots
	cfg.MemoryBudget = config.ByteSize(k.setup.Environment.MemoryBudget)
}

// Resumed reports whether the worker resumes the work of an earlier one.
func (k *Worker) Resumed() bool { return k.setup.Revived }

// Inherited reports whether a ticket was that of an earlier worker, so that nobody has followed its work for some time.
func (k *Worker) Inherited(name Name) bool { return k.Resumed() || slices.Contains(k.found, name) }

// Tickets lists the tickets of the worker.
func (k *Worker) Tickets() ([]Name, error) {
	names, err := k.names()
	return slices.DeleteFunc(names, func(name Name) bool { return name.Owner != k.setup.Key }), err
}

// Park gives a ticket the owner [Paused], [Waiting] or [Failed]. The problem is for the user, and may be "".
func (k *Worker) Park(t *Ticket, owner, problem string) error {
	if !k.exists(t.Name) {
		return nil // a repeated command has replaced it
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

// Retire reports whether the worker has no ticket, and no command is about to give it one. The process must then
// exit. Until it has, no other worker starts, because a command would give its work to a node that is stopping.
func (k *Worker) Retire(ctx context.Context) (bool, error) {
	start, err := k.lockStart(ctx)
	if err != nil {
		return false, err
	}
	// A command writes its ticket before it stops being a user, so the order of these two checks matters.
	busy := k.hasUsers(k.setup.Key)
	tickets, err := k.Tickets()
	if busy || len(tickets) > 0 || err != nil {
		release(start)
		return false, err
	}
	k.end(start)
	return true, nil
}

// Stop parks all tickets until the next boot or an explicit request, because a user or the system has asked the
// worker to end. After a logout they stay, as after a crash. The process must then exit. Later calls do nothing.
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

// Close releases the locks of the worker, after it has left the node.
func (k *Worker) Close() {
	for _, lock := range k.locks {
		release(lock)
	}
}
