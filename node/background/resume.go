package background

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"godwit/node"
	"godwit/transfer/clock"
)

// failureShown is how long a ticket whose shell command failed is kept, so that the user can see the failure. A group's
// ticket is kept for groupFailureShown, because its program may not run every day.
const (
	failureShown      = 24 * time.Hour
	groupFailureShown = 30 * failureShown
)

// Stopped reports whether the ticket's worker was stopped by a signal during the current boot.
func (t *Ticket) Stopped() bool { return t.Owner == stoppedPrefix+bootID() }

// Elsewhere reports whether the ticket was written on another machine, where its paths may refer to different files.
func (t *Ticket) Elsewhere() bool { return t.Environment.Machine != machineID() }

// Expired reports whether the ticket is [Failed] and old enough to be removed.
func (t *Ticket) Expired() bool {
	shown := failureShown
	if t.Group != nil {
		shown = groupFailureShown
	}
	return t.Owner == Failed && time.Since(t.Since) > shown && !clock.WasUnset(t.Since, time.Now())
}

// Resumable reports whether this process may automatically resume an idle ticket, for example after a crash or reboot.
// Tickets whose worker was stopped by a signal qualify only if asked is true.
func (t *Ticket) Resumable(ctx context.Context, asked bool) bool {
	if t.Owner == Paused || t.Owner == Failed || (t.Stopped() && !asked) {
		return false
	}
	return t.lacks(ctx, OwnVariables()) == ""
}

// Pause marks as paused any idle tickets that list one of the given transfers or the given sync, so that they are not
// resumed.
func (f Folder) Pause(transfers []string, sync string) (failed error) {
	idle, _ := f.Idle() // unreadable tickets are not resumed anyway
	transfers = slices.Sorted(slices.Values(transfers))
	isPaused := func(id string) bool {
		_, found := slices.BinarySearch(transfers, id)
		return found
	}
	for _, t := range idle {
		listed := slices.ContainsFunc(t.Transfers, isPaused) || slices.Contains(t.syncNames(), sync)
		if t.Owner != Failed && listed {
			failed = errors.Join(failed, f.move(t.Name, Paused))
		}
	}
	return failed
}

// Dismiss removes the [Failed] tickets that list the given transfer or sync.
func (f Folder) Dismiss(transfer, sync string) (failed error) {
	idle, _ := f.Idle() // unreadable tickets cannot match
	for _, t := range idle {
		listed := slices.Contains(t.Transfers, transfer) || slices.Contains(t.syncNames(), sync)
		if t.Owner == Failed && listed {
			failed = errors.Join(failed, f.Remove(t.Name))
		}
	}
	return failed
}

// ResumeResult is the result of [Folder.Resume].
type ResumeResult struct {
	Tickets []*Ticket
	Workers []*Process
}

// Resume starts workers for this machine's idle tickets that satisfy selects. Tickets with equal settings share a
// worker. An error with one ticket does not prevent the others from being resumed.
func (f Folder) Resume(ctx context.Context, l Launcher, selects func(*Ticket) bool) (ResumeResult, error) {
	idle, failed := f.Idle()
	groups := map[string][]*Ticket{}
	for _, t := range idle {
		switch {
		case t.Expired():
			failed = errors.Join(failed, f.Remove(t.Name))
		case !t.Elsewhere() && selects(t):
			group := t.group()
			groups[group] = append(groups[group], t)
		}
	}
	var r ResumeResult
	if len(groups) == 0 {
		return r, failed
	}
	start, err := f.lockStart(ctx)
	if err != nil {
		return r, err
	}
	defer release(start)
	for _, tickets := range groups {
		failed = errors.Join(failed, f.resumeGroup(ctx, l, tickets, &r))
	}
	return r, failed
}

// group returns a key that is equal for tickets that can share a worker.
func (t *Ticket) group() string {
	e := t.Environment
	numbers := fmt.Sprint(e.Umask, e.Group, e.Slots)
	return digest(numbers, Variables(e.Variables).list(), Variables(e.Secrets).list(), t.cookies)
}

// setup returns the settings for a worker that resumes the ticket.
func (t *Ticket) setup(key string) setup {
	return setup{Key: key, Environment: t.Environment, Cookies: node.Cookies{File: t.cookies}, Revived: true}
}

// resumeGroup starts a new worker for a set of tickets with identical settings and records them in r. The worker gets a
// random key so that new commands do not reuse it, since it may lack secrets that they need.
func (f Folder) resumeGroup(ctx context.Context, l Launcher, tickets []*Ticket, r *ResumeResult) error {
	key := strings.ToLower(rand.Text()[:16])
	var moved []*Ticket
	for _, t := range tickets {
		// Another command may have resumed the ticket since it was read.
		if f.workerRunning(t.Owner) || !f.exists(t.Name) {
			continue
		}
		if err := f.move(t.Name, key); err != nil {
			return err
		}
		f.forget(t.Owner)
		moved = append(moved, t)
	}
	if len(moved) == 0 {
		return nil
	}
	s := moved[0].setup(key)
	worker, err := f.start(ctx, l, s, s.Environment.restore(OwnVariables()))
	if err == nil {
		r.Tickets = append(r.Tickets, moved...)
		r.Workers = append(r.Workers, worker)
	}
	return err
}
