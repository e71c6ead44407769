package chaos

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"godwit/chaos/history"
	"godwit/chaos/nodes"
	"godwit/client"
	pb "godwit/protos/godwit/v1"
)

const (
	// watchEvery and probeEvery are the intervals for checking transfers and results.
	watchEvery = time.Second
	probeEvery = 500 * time.Millisecond
	// secondLook is the delay before a finished transfer is rechecked and deleted.
	secondLook = 12 * time.Second
	// nudgeAfter is the longest task backoff that the harness waits out before it triggers the next attempt itself.
	nudgeAfter = 2 * time.Second
	// lookTimeout is the timeout for read-only requests.
	lookTimeout = 3 * time.Second
)

// watch polls transfers and completion groups through the API and verifies the output of finished transfers.
func (l *mixLoad) watch(ctx context.Context) {
	for n := 0; nodes.Idle(ctx, watchEvery) == nil; n++ {
		l.look(ctx, l.teams[n%len(l.teams)])
		l.lookAtSets(ctx)
	}
}

// look lists a team's transfers on any node and records their state.
func (l *mixLoad) look(ctx context.Context, team *mixTeam) {
	asking, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	found, err := nodes.AskAny(asking, l.m.c, func(ctx context.Context, n *nodes.Node) ([]*pb.Transfer, error) {
		var found []*pb.Transfer
		for t, err := range team.on(n).List(ctx, &pb.ListTransfersRequest{PageSize: pageSize}) {
			if err != nil {
				return nil, err
			}
			found = append(found, t)
		}
		return found, nil
	})
	if err != nil {
		return // retry on the next poll
	}
	for _, t := range found {
		access := team.access(t.GetId(), t.GetDestination())
		if !team.shown[access] {
			team.shown[access] = true
			l.m.rec.Add(history.Event{Access: &access})
		}
		l.mu.Lock()
		j := l.jobs[team.qualify(t.GetId())]
		l.mu.Unlock()
		if j != nil && access.Of == team.name {
			l.saw(ctx, j, t)
		}
	}
}

// saw records a transfer's state and, if the transfer is finished, verifies its output.
func (l *mixLoad) saw(ctx context.Context, j *mixJob, t *pb.Transfer) {
	if client.Terminal(t.GetStatus()) && !l.m.replica.hasEnd(j.id, t.GetStatus()) {
		return
	}
	shown := j.describe(t)
	j.mu.Lock()
	changed := shown != j.shown
	final := j.final
	submitting := j.submitting
	j.shown = shown
	j.last = t.GetStatus()
	j.known = true
	j.gone = false
	j.mu.Unlock()
	if final {
		return
	}
	// Keep the output until the create call has returned, because a repeated request is refused if the output is gone.
	ended := client.Terminal(t.GetStatus()) && !submitting && (j.retried == nil || !j.retried.willRetry(shown))
	if changed && !ended {
		l.m.rec.Add(history.Event{Transfer: &shown})
	}
	if ended {
		l.finish(ctx, j, shown)
	}
}

// describe converts a transfer from its API form to its history form.
func (j *mixJob) describe(t *pb.Transfer) history.Transfer {
	return history.Transfer{
		ID:         j.id,
		Status:     t.GetStatus().String(),
		Owner:      t.GetOwner().GetNode(),
		Epoch:      uint64(t.GetOwner().GetEpoch()),
		Generation: uint64(t.GetProgress().GetGeneration()),
		Done:       t.GetProgress().GetBytesDone(),
		Code:       t.GetError().GetCode(),
		Held:       t.GetStatus() == pb.Transfer_IDLE || slices.Contains(t.GetPauseReasons(), pb.Transfer_APPLICATION),
	}
}

// finish verifies a transfer's output and removes it so that the disk does not fill up. It also schedules a later
// recheck and the transfer's deletion.
func (l *mixLoad) finish(ctx context.Context, j *mixJob, shown history.Transfer) {
	shown.Final = true
	var look history.Look
	// Skip the check for an upload that did not complete, because canceling it does not remove data that the server has
	// already accepted.
	if j.purpose != mixUpload || shown.Status == pb.Transfer_COMPLETED.String() {
		look = l.lookAt(j, true)
		l.m.rec.Add(history.Event{Look: &look})
	}
	l.m.rec.Add(history.Event{Transfer: &shown})
	if look.There && look.Wrong == "" {
		if err := l.remove(j); err != nil {
			l.m.fail(fmt.Errorf("remove the result of %s: %w", j.id, err))
		}
	}
	j.mu.Lock()
	j.final = true
	status := j.last
	j.mu.Unlock()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.ended[status]++
	if look.There && look.Wrong == "" {
		l.verified++
		l.bytes += look.Size
	}
	if !l.stopped && !j.expires {
		l.working.Go(func() { l.forget(ctx, j) })
	}
}

// forget checks that a transfer's removed output has not reappeared, and then deletes the transfer.
func (l *mixLoad) forget(ctx context.Context, j *mixJob) {
	select {
	case <-time.After(secondLook):
	case <-l.stopping: // lastLooks does the recheck
		return
	case <-ctx.Done():
		return
	}
	l.lookAgain(j)
	// A member cannot be deleted until its completion group finishes.
	for l.belongs(j) {
		if nodes.Idle(ctx, time.Second) != nil {
			return
		}
	}
	if j.retried != nil && l.isStopped() {
		return // the group may still need the record
	}
	_, err := say(ctx, l, history.Call{Op: "delete", ID: j.id}, func(ctx context.Context, n *nodes.Node) (struct{}, error) {
		return struct{}{}, j.team.on(n).Delete(ctx, j.plain())
	})
	if err != nil && ctx.Err() != nil {
		return
	}
	l.m.origin.Forget(j.id)
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.jobs, j.id)
}

func (l *mixLoad) isStopped() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.stopped
}

func (l *mixLoad) belongs(j *mixJob) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	s := l.sets[j.completion]
	return s != nil && !s.ended && !l.stopped
}

// lookAgain checks that a removed output file did not reappear.
func (l *mixLoad) lookAgain(j *mixJob) {
	if j.purpose == mixUpload {
		return // a request that seemed lost may still be executed later
	}
	if look := l.lookAt(j, false); look.There {
		look.Wrong = "it is there again after it was removed"
		l.m.rec.Add(history.Event{Look: &look})
	}
}

// lookAt reads and verifies a transfer's output.
func (l *mixLoad) lookAt(j *mixJob, final bool) history.Look {
	look := history.Look{ID: j.id, Final: final}
	if j.purpose == mixUpload {
		look.Size, look.Wrong, look.There = l.m.far.look(j)
		look.Generation = int(j.content.Generation)
		return look
	}
	r, size, err := l.store(j).open(j.result())
	if errors.Is(err, fs.ErrNotExist) {
		return look
	}
	look.There = true
	if err != nil {
		look.Wrong = err.Error()
		return look
	}
	defer r.Close() //nolint:errcheck // it was only read
	look.Size = size
	look.Generation, look.Wrong = verify(j.content, r, size)
	return look
}

// store returns the store that holds the result of a download.
func (l *mixLoad) store(j *mixJob) mixResults {
	if j.file {
		return folderResults{nodes.Files(l.m.opts.Folder)}
	}
	return l.m.results
}

func (l *mixLoad) remove(j *mixJob) error {
	if j.purpose == mixUpload {
		return l.m.far.remove(j)
	}
	return l.store(j).remove(j.result())
}

// probe repeatedly opens transfer results, like a consumer waiting for them, to check that each is complete as soon as
// it exists.
func (l *mixLoad) probe(ctx context.Context) {
	for nodes.Idle(ctx, probeEvery) == nil {
		for _, j := range l.all() {
			j.mu.Lock()
			skip := j.final || j.there || j.purpose == mixUpload
			j.mu.Unlock()
			if skip || ctx.Err() != nil {
				continue
			}
			look := l.lookAt(j, false)
			j.mu.Lock()
			final := j.final // finish may have removed the output by now
			j.there = look.There
			j.mu.Unlock()
			if look.There && !final {
				l.m.rec.Add(history.Event{Look: &look})
			}
		}
	}
}

// lookAtSets polls unfinished completion groups and triggers the next attempt of tasks with a long backoff.
func (l *mixLoad) lookAtSets(ctx context.Context) {
	l.mu.Lock()
	var open []*mixSet
	for _, s := range l.sets {
		if !s.ended && !s.retried {
			open = append(open, s)
		}
	}
	l.mu.Unlock()
	slices.SortFunc(open, func(a, b *mixSet) int { return slices.Compare([]byte(a.id), []byte(b.id)) })
	for _, s := range open {
		asking, cancel := context.WithTimeout(ctx, lookTimeout)
		if shown, err := l.readSet(asking, s.id); err == nil {
			l.recordSet(asking, s, shown)
		}
		cancel()
	}
}

// readSet fetches the current state of a completion group.
func (l *mixLoad) readSet(ctx context.Context, id string) (history.Group, error) {
	ctx, cancel := context.WithTimeout(ctx, lookTimeout)
	defer cancel()
	g, err := nodes.AskAny(ctx, l.m.c, func(ctx context.Context, n *nodes.Node) (*pb.CompletionGroup, error) {
		return n.CompletionGroup(ctx, id)
	})
	if err != nil {
		return history.Group{}, err
	}
	return history.Group{
		Status:     g.GetStatus().String(),
		Code:       g.GetError().GetCode(),
		Task:       g.GetTask().GetId(),
		TaskStatus: g.GetTask().GetStatus().String(),
		Attempts:   int(g.GetTask().GetAttempts()),
		Final:      client.CompletionEnded(g.GetStatus()) && l.m.replica.hasEndOfGroup(g),
	}, nil
}

// recordSet records a completion group's state if it has changed, and triggers the next attempt of its task if the
// backoff is long.
func (l *mixLoad) recordSet(ctx context.Context, s *mixSet, shown history.Group) {
	shown.ID = s.id
	shown.Members = s.members
	shown.AllSucceeded = s.retried
	l.mu.Lock()
	was := s.shown
	s.shown = shown
	s.ended = shown.Final
	l.mu.Unlock()
	if shown.Final || shown.Status != was.Status || shown.Task != was.Task || shown.TaskStatus != was.TaskStatus || shown.Attempts != was.Attempts {
		l.m.rec.Add(history.Event{Group: &shown})
	}
	if shown.Task != "" && !shown.Final {
		l.nudge(ctx, l.teams[0], shown.Task)
	}
}

// nudge triggers the next attempt of a task with a long backoff, and reports whether the task is finished.
func (l *mixLoad) nudge(ctx context.Context, team *mixTeam, id string) (ended bool) {
	ctx, cancel := context.WithTimeout(ctx, lookTimeout)
	defer cancel()
	t, err := nodes.AskAny(ctx, l.m.c, func(ctx context.Context, n *nodes.Node) (*pb.Task, error) { return team.on(n).Task(ctx, id) })
	if err == nil && t.GetStatus() == pb.Task_PENDING && time.Until(t.GetNextAttemptTime().AsTime()) > nudgeAfter {
		// Ignore the result: a later check observes the outcome of the task.
		_, _ = nodes.AskAny(ctx, l.m.c, func(ctx context.Context, n *nodes.Node) (*pb.Task, error) { return team.on(n).RedeliverTask(ctx, id) })
	}
	return taskEnded(t)
}

func taskEnded(t *pb.Task) bool {
	return t.GetStatus() == pb.Task_SUCCEEDED || t.GetStatus() == pb.Task_DEAD_LETTER
}

// await waits until all jobs finish or ctx is done. It enables groups that could not be enabled during faults, and
// resumes transfers that were left paused.
func (l *mixLoad) await(ctx context.Context) {
	for nodes.Idle(ctx, watchEvery) == nil {
		l.mu.Lock()
		var late []*mixSet
		open := 0
		for _, s := range l.sets {
			if !s.enabled && !s.retried {
				late = append(late, s)
			}
			if !s.ended {
				open++
			}
		}
		l.mu.Unlock()
		for _, s := range late {
			l.enable(ctx, s)
		}
		for _, j := range l.all() {
			j.mu.Lock()
			paused := !j.final && (j.last == pb.Transfer_PAUSED || (j.last == pb.Transfer_IDLE && j.completion == ""))
			j.mu.Unlock()
			if paused {
				_, _ = l.command(ctx, "resume", j, (*client.Client).Resume)
			}
		}
		ids := l.open()
		for _, s := range l.syncs {
			if !s.ended.Load() {
				ids = append(ids, s.id)
			}
		}
		if l.inbox != nil && !l.inbox.ended.Load() {
			ids = append(ids, inboxName)
		}
		if len(ids) == 0 && open == 0 {
			return
		}
		l.m.opts.Logf("%d groups and these have not ended: %.200v", open, ids)
		_ = nodes.Idle(ctx, 2*time.Second)
	}
}

// lastLooks checks everything one last time at the end of the run. A transfer may exist even if its create request got
// no response.
func (l *mixLoad) lastLooks(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, nodes.StartTimeout)
	defer cancel()
	for _, s := range l.syncs {
		s.lookAgain()
	}
	if l.inbox != nil {
		l.inbox.look()
	}
	for _, j := range l.all() {
		t, err := l.command(ctx, "get", j, (*client.Client).Get)
		j.mu.Lock()
		final := j.final
		j.mu.Unlock()
		if err != nil {
			continue // the checks report an accepted transfer that is missing
		}
		shown := j.describe(t)
		shown.Final = true
		if !final {
			look := l.lookAt(j, true)
			l.m.rec.Add(history.Event{Look: &look})
		} else {
			l.lookAgain(j)
		}
		l.m.rec.Add(history.Event{Transfer: &shown})
	}
}
