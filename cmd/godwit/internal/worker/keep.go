package worker

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"sync"
	"time"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	"godwit/cmd/godwit/internal/submit"
	"godwit/internal/retry"
	"godwit/node"
	"godwit/node/background"
	"godwit/node/background/handover"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

const (
	// A worker checks for newly submitted background jobs every minPoll, and slows down to maxPoll while its jobs stay the
	// same. The jobs themselves start immediately, without waiting for the next poll.
	minPoll = 200 * time.Millisecond
	maxPoll = 5 * time.Second
	// linger is how long an idle worker keeps running, so that consecutive commands in a script can share it.
	linger = time.Second
	// retryDelay is how long a worker waits before retrying a ticket after an error.
	retryDelay = 5 * time.Second
	// maxFollowed limits the number of tickets that a worker handles concurrently, because each needs a connection.
	maxFollowed = 1000
)

// worker runs the background jobs that are assigned to this process.
type worker struct {
	*background.Worker
	app     *cli.App
	session *session.Session
	runner  *submit.Runner

	// following holds the cancel function for each active ticket. done receives a ticket's name when its goroutine
	// exits.
	following map[background.Name]context.CancelFunc
	done      chan background.Name
}

// keep runs this process as a background worker until it has no more jobs.
func keep(ctx context.Context, a *cli.App, target *session.Target, folder background.Folder) error {
	own, err := folder.BecomeWorker(a.Stdin)
	if err != nil {
		return cli.Usagef("%v", err)
	}
	defer own.Close()
	a.Format = cli.Table
	k := &worker{
		Worker:    own,
		app:       a,
		runner:    &submit.Runner{App: a},
		following: map[background.Name]context.CancelFunc{},
		done:      make(chan background.Name, maxFollowed),
	}
	k.runner.Quiet.Quiet = true
	target.Role = session.Ends
	target.Configure = func(cfg *node.EmbedConfig) {
		own.Configure(cfg)
		cfg.Logger = slog.New(withNotices{cfg.Logger.Handler()})
	}
	stop := func() error { return own.Stop(context.WithoutCancel(ctx)) }
	err = target.With(ctx, a, func(s *session.Session) error {
		k.session = s
		err := k.run(ctx)
		if ctx.Err() != nil {
			// Mark the jobs as stopped before the node shuts down. Otherwise a command that is watching them would keep
			// waiting for this worker.
			return stop()
		}
		return err
	})
	if ctx.Err() != nil && k.session == nil {
		return stop()
	}
	return err
}

// run processes tickets until the worker has been idle for a while.
func (k *worker) run(ctx context.Context) error {
	var followers sync.WaitGroup
	defer followers.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	k.resumeQueues(ctx)
	lastBusy := time.Now()
	pause := minPoll
	followed := 0
	for {
		err := k.session.Failure(ctx)
		if err == nil {
			err = k.followNew(ctx, &followers)
		}
		if err != nil {
			return err
		}
		if len(k.following) > 0 {
			lastBusy = time.Now()
		} else if time.Since(lastBusy) >= linger && !k.delivers(ctx) {
			if retired, err := k.Retire(ctx); retired || err != nil {
				return err
			}
		}
		pause = min(pause*3/2, maxPoll)
		if len(k.following) != followed || followed == 0 {
			pause = minPoll
		}
		followed = len(k.following)
		select {
		case <-time.After(retry.Align(pause)):
		case name := <-k.done:
			k.done <- name                // for collect; there is room for every ticket
			_ = retry.Sleep(ctx, minPoll) // lets other tickets finish too
			lastBusy = time.Now()
		case <-ctx.Done():
			return context.Cause(ctx)
		}
		k.collect(ctx)
		k.TrimLog()
	}
}

// resumeQueues resumes, in order, the queued transfers that an earlier worker left behind. It must run before the
// ticket files are processed, because those are handled in no particular order.
func (k *worker) resumeQueues(ctx context.Context) {
	names, _ := k.Tickets() // followNew reports the error
	if slices.ContainsFunc(names, k.Inherited) {
		handover.ResumeQueues(ctx, k.session.Client, k.Folder, func(t *background.Ticket) bool {
			return slices.Contains(names, t.Name) && t.LostCredentials(ctx) == ""
		})
	}
}

// delivers reports whether any task, such as a webhook, has yet to finish its first attempt. The worker must keep the
// node running until then. No ticket file tracks a completion group's task, so this needs a separate check.
func (k *worker) delivers(ctx context.Context) bool {
	for task, err := range k.session.Tasks(ctx, pb.Task_PENDING, pb.Task_RUNNING) {
		if err == nil && task.GetError() == nil {
			return true
		}
	}
	return false
}

// followNew starts processing new tickets, and cancels those that a repeated command replaced.
func (k *worker) followNew(ctx context.Context, followers *sync.WaitGroup) error {
	names, err := k.Tickets()
	if err != nil {
		return err
	}
	present := map[background.Name]bool{}
	for _, name := range names {
		present[name] = true
		if k.following[name] != nil || len(k.following) >= maxFollowed {
			continue
		}
		ctx, cancel := context.WithCancel(ctx)
		k.following[name] = cancel
		followers.Go(func() {
			k.attend(ctx, name)
			k.done <- name
		})
	}
	for name, cancel := range k.following {
		if !present[name] {
			cancel()
		}
	}
	return nil
}

// collect cleans up after tickets whose goroutines exited.
func (k *worker) collect(ctx context.Context) {
	if len(k.done) == 0 {
		return
	}
	for len(k.done) > 0 {
		name := <-k.done
		k.following[name]()
		delete(k.following, name)
	}
	k.session.Settle(ctx) // a parked ticket may list the same jobs
}

// attend runs the background jobs in the named ticket file until the file is removed or set aside for later. After an
// error, it waits for retryDelay and leaves the file in place to be retried.
func (k *worker) attend(ctx context.Context, name background.Name) {
	t, err := k.Read(name)
	switch {
	case errors.Is(err, os.ErrNotExist):
		return
	case errors.Is(err, background.ErrDamaged):
		k.log("%v", err)
		err = k.Park(&background.Ticket{Name: name}, background.Failed, "")
	case err == nil:
		err = k.finish(ctx, t)
	}
	if err != nil && ctx.Err() == nil {
		k.log("retrying in %s: %v", retryDelay, err)
		_ = retry.Sleep(ctx, retryDelay)
	}
}

// finish runs a ticket's jobs to completion, and then runs its --then command and sends notifications.
func (k *worker) finish(ctx context.Context, t *background.Ticket) error {
	if k.Resumed() {
		if lost := t.LostCredentials(ctx); lost != "" && ctx.Err() == nil && !k.session.HasEnded(ctx, t) {
			return k.Park(t, background.Waiting, lost)
		}
	}
	switch obsolete, err := k.retryGroup(ctx, t); {
	case obsolete:
		return k.Remove(t.Name)
	case err != nil:
		return err
	}
	if err := k.enableGroup(ctx, t); err != nil {
		return err
	}
	r, err := k.followAndRepeat(ctx, t)
	switch {
	case err != nil:
		return err
	case r.paused() && t.Then == "":
		return k.Remove(t.Name)
	case r.paused():
		return k.Park(t, background.Paused, "")
	}
	// Jobs may have been denied access because the SSH agent exited with its login session or a profile's credentials
	// expired. In that case, wait for new credentials.
	if transfers, syncs := r.failedWith(t, session.IsDenial); len(transfers)+len(syncs) > 0 {
		if lost := t.LostCredentials(ctx); lost != "" && ctx.Err() == nil {
			t.Denied = true
			return k.Park(t, background.Waiting, lost)
		}
	}
	if fired, err := k.groupHasFired(ctx, t, r); !fired || err != nil {
		return err // keep the ticket so that it is processed again
	}
	if r.group.GetTask() == nil && r.group.GetError().GetCode() == string(errcode.TaskCanceled) {
		return k.Remove(t.Name) // the group was canceled
	}
	text := r.String()
	failure, err := k.runThen(ctx, t, r)
	if err != nil {
		return err
	}
	if failure != "" {
		text += "; " + failure
	}
	submit.DismissWarnings(ctx, k.session, r.transfers, r.mayHaveWritten)
	k.tell(ctx, t, text)
	if failure != "" {
		return k.Park(t, background.Failed, failure)
	}
	return k.Remove(t.Name)
}

// runThen runs a ticket's --then command, if any. If the command fails, failure describes how.
func (k *worker) runThen(ctx context.Context, t *background.Ticket, r *result) (failure string, err error) {
	if t.Then == "" {
		return "", nil
	}
	event, err := r.event(t.ID, time.Now())
	if err != nil {
		return "", err
	}
	outcome := background.Outcome{Status: r.status(), Attention: r.attention(), Event: event}
	if t.Group != nil {
		outcome.Announce = func() { k.show(ctx, r.notice(t.Group)) }
	}
	err = k.RunThen(ctx, t, outcome)
	if failed, ok := errors.AsType[*background.ThenError](err); ok {
		return t.ThenName() + " " + failed.Reason, nil
	}
	return "", err
}

func (k *worker) log(format string, args ...any) {
	fmt.Fprintf(k.app.Stderr, "%s %s\n", time.Now().Format(time.DateTime), cli.Printable(fmt.Sprintf(format, args...)))
}
