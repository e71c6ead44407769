package background

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"godwit/internal/retry"
	"godwit/node"
	"godwit/storage/disk"
)

const (
	ticketsFolder = "tickets"
	startLock     = "start.lock"
	groupsLock    = "groups.lock"
	// A worker's lock files are named after its key, followed by one of these suffixes.
	workerSuffix = ".lock"
	usersSuffix  = ".users"
)

// lockPoll is the initial interval between attempts to acquire the lock that serializes starting and stopping workers,
// and lockTimeout is how long to keep trying. The longest waits occur while an exiting worker saves its jobs.
const (
	lockPoll    = 2 * time.Millisecond
	lockTimeout = time.Minute
)

// Folder provides access to a data folder's tickets, worker locks and log.
type Folder struct {
	// DataDir is an absolute path.
	DataDir string
}

func (f Folder) path(names ...string) string {
	return filepath.Join(f.DataDir, node.BackgroundFolder, filepath.Join(names...))
}

func (f Folder) ticketPath(name Name) string { return f.path(ticketsFolder, name.file()) }

func (f Folder) thenPath(name Name) string { return f.path(name.ID + ".then") }

// create creates the folder and syncs it to disk, so that it survives a power loss.
func (f Folder) create() error {
	if _, err := os.Stat(f.path(ticketsFolder)); err == nil {
		return nil
	}
	if err := os.MkdirAll(f.path(ticketsFolder), 0o700); err != nil {
		return err
	}
	return errors.Join(disk.SyncDir(f.path()), disk.SyncDir(f.DataDir))
}

// names lists all tickets.
func (f Folder) names() ([]Name, error) {
	entries, err := os.ReadDir(f.path(ticketsFolder))
	var names []Name
	for _, entry := range entries {
		if id, owner, _ := strings.Cut(entry.Name(), "."); id != "" && owner != "" {
			names = append(names, Name{id, owner})
		}
	}
	return names, unlessMissing(err)
}

// Followed returns the tickets that belong to a running worker. It skips unreadable tickets and returns their errors.
func (f Folder) Followed() ([]*Ticket, error) { return f.tickets(true) }

// Idle is like [Folder.Followed], but returns the tickets without a running worker.
func (f Folder) Idle() ([]*Ticket, error) { return f.tickets(false) }

// Transfers returns the IDs of the transfers that background jobs wait for, even interrupted or paused ones.
func (f Folder) Transfers() map[string]bool {
	// Ignore unreadable ticket files. Read the idle tickets first, so that a ticket that becomes active in between is seen
	// by at least one of the two calls.
	idle, _ := f.Idle()
	followed, _ := f.Followed()
	ids := map[string]bool{}
	for _, t := range slices.Concat(idle, followed) {
		for _, id := range t.Transfers {
			ids[id] = ids[id] || t.Owner != Failed
		}
	}
	return ids
}

// All returns all tickets that can be read.
func (f Folder) All() []*Ticket {
	return f.readIf(func(Name) bool { return true })
}

// ByTransfer returns the tickets indexed by transfer ID. It omits [Failed] tickets.
func (f Folder) ByTransfer() map[string]*Ticket {
	tickets := map[string]*Ticket{}
	for _, t := range f.readIf(func(name Name) bool { return name.Owner != Failed }) {
		for _, id := range t.Transfers {
			tickets[id] = t
		}
	}
	return tickets
}

// FailureOf describes how a completion group's shell command failed. It returns "" if it did not fail.
func (f Folder) FailureOf(group string) string {
	failed := f.readIf(func(name Name) bool { return name.Owner == Failed && name.request() == digest(group) })
	if len(failed) == 0 {
		return ""
	}
	return failed[0].Problem
}

// readIf returns the tickets whose names satisfy passes. It skips unreadable tickets, which Resume reports.
func (f Folder) readIf(passes func(Name) bool) (found []*Ticket) {
	names, _ := f.names()
	for _, name := range names {
		if !passes(name) {
			continue
		}
		if t, err := f.Read(name); err == nil {
			found = append(found, t)
		}
	}
	return found
}

func (f Folder) tickets(followed bool) ([]*Ticket, error) {
	names, failed := f.names()
	running := map[string]bool{}
	var found []*Ticket
	for _, name := range names {
		if _, known := running[name.Owner]; !known {
			running[name.Owner] = f.workerRunning(name.Owner)
		}
		if running[name.Owner] != followed {
			continue
		}
		t, err := f.Read(name)
		if err == nil {
			found = append(found, t)
		}
		failed = errors.Join(failed, unlessMissing(err))
	}
	return found, failed
}

// workerRunning reports whether a worker holds its lock.
func (f Folder) workerRunning(key string) bool { return node.IsLocked(f.path(key + workerSuffix)) }

// hasUsers reports whether any command is about to hand jobs to the worker with the given key. The caller must hold the
// start lock.
func (f Folder) hasUsers(key string) bool {
	lock, err := os.OpenFile(f.path(key+usersSuffix), os.O_RDWR, 0)
	if err != nil {
		return false
	}
	defer release(lock)
	free, err := disk.TryLock(lock)
	return err == nil && !free
}

// forget removes the lock files of a worker that exited. The caller holds the start lock.
func (f Folder) forget(key string) {
	// Ignore errors, because leftover files are harmless.
	_ = os.Remove(f.path(key + workerSuffix))
	if !f.hasUsers(key) {
		_ = os.Remove(f.path(key + usersSuffix))
	}
}

// lockStart blocks until it acquires the start lock, which serializes starting and stopping workers.
func (f Folder) lockStart(ctx context.Context) (*os.File, error) { return f.lock(ctx, startLock) }

// LockGroups acquires the lock that keeps a program and a background worker from acting on a completion group at the
// same time. It is held while a group's ticket file is written, and while a worker checks whether a group has finished.
func (f Folder) LockGroups(ctx context.Context) (unlock func(), err error) {
	lock, err := f.lock(ctx, groupsLock)
	return func() { release(lock) }, err
}

func (f Folder) lock(ctx context.Context, name string) (*os.File, error) {
	stuck := fmt.Errorf("%s is locked by another godwit process that is not responding", f.path(name))
	ctx, cancel := context.WithTimeoutCause(ctx, lockTimeout, stuck)
	defer cancel()
	return awaitLock(ctx, f.path(name))
}

// awaitLock blocks until it acquires an exclusive lock on the file at path, creating the file if necessary.
func awaitLock(ctx context.Context, path string) (*os.File, error) {
	lock, err := openLock(path)
	if err != nil {
		return nil, err
	}
	for pause := lockPoll; ; pause = min(pause*5/4, 50*lockPoll) {
		free, err := disk.TryLock(lock)
		if free {
			return lock, nil
		}
		if err == nil && retry.Sleep(ctx, pause) != nil {
			err = context.Cause(ctx)
		}
		if err != nil {
			return nil, errors.Join(err, lock.Close())
		}
	}
}

func openLock(path string) (*os.File, error) {
	return os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
}

// release unlocks a file before closing it, because a child process that is starting shares the open file and would
// briefly keep it locked.
func release(lock *os.File) {
	// Ignore errors: nothing was written, and the lock is released when the process exits.
	_ = disk.Unlock(lock)
	_ = lock.Close()
}
