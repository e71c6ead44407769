package syncactor

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"godwit/actors/internal/entity"
	"godwit/actors/internal/message"
	"godwit/actors/internal/owner"
	"godwit/actors/record"
	clusterpb "godwit/protos/godwit/cluster/v1"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/schedule"
	"godwit/transfer/syncs"
)

// syncLogic owns the record of a sync. Requests and results only change its state; advance then
// starts the one worker that the state calls for. A worker has a copy of the state and reports its
// progress. Before any action that the next owner must know about, the worker waits for a write.
type syncLogic struct {
	*entity.Shell
	cfg *SyncConfig
	// state is nil if the sync does not exist.
	state  *syncs.State
	sealed record.SealedSettings
	work   *recordpb.SyncWork
	// parked means that the run is paused and its batches have been paused too.
	parked bool
	worker *syncWorker
	timer  *time.Timer
	// removers wait until the sync is deleted.
	removers []*actor.PID
}

// syncJob is the kind of work that a worker does.
type syncJob int

const (
	noJob syncJob = iota
	runJob
	// abortJob ends a run that was canceled or has failed.
	abortJob
	parkJob
	// wrapUpJob creates the tasks of an ended run, and removes the run's leftovers.
	wrapUpJob
	removeJob
	// previewJob plans a dry run on request.
	previewJob
	// sourceJob does the next step of a change of the source.
	sourceJob
)

// Effects and results of a sync.
type (
	syncAdvance   struct{}
	syncDue       struct{}
	syncForgotten struct{}
	// syncProgress is the state of a worker. If saved is not nil, the record is written, and saved
	// is closed afterwards.
	syncProgress struct {
		run   syncs.Run
		work  *recordpb.SyncWork
		saved chan struct{}
	}
	// syncJobEnded reports the end of a job. end is nil unless the run has ended or failed.
	syncJobEnded struct{ end *runEnd }
)

func (l *syncLogic) Restore(ctx actor.Context, body []byte) (err error) {
	l.Stopped(ctx)
	l.state, l.worker, l.parked = nil, nil, false
	if body == nil {
		return nil
	}
	b := &recordpb.Sync{}
	if proto.Unmarshal(body, b) != nil {
		return errors.New("its record is not readable")
	}
	if l.state, err = record.DecodeSync(b, l.cfg.Records.Sealer); err != nil {
		return err
	}
	l.sealed = record.SealedSettings{Sync: b.GetSealed(), Preview: b.GetPreview().GetSealed()}
	l.work = &recordpb.SyncWork{}
	proto.Merge(l.work, b.GetWork())
	ofEarlierProcess := l.Record.Envelope.GetOwner().GetIncarnation() != l.cfg.Self.Incarnation
	l.state.Interrupted = l.cfg.OnDemand && (ofEarlierProcess || l.state.Interrupted)
	l.parked = l.state.Interrupted // the batches of an earlier process wait too
	if l.cfg.OnDemand && ofEarlierProcess {
		l.state.CancelPreview(l.state.Updated)
	}
	l.Queue(syncAdvance{})
	return nil
}

func (l *syncLogic) Encode() (proto.Message, error) {
	l.state.Updated = time.Now().UTC()
	b := record.EncodeSync(l.state, l.sealed)
	b.Work = l.work
	return b, nil
}

func (l *syncLogic) Idle() (bool, time.Time) {
	if l.state == nil {
		return true, time.Time{}
	}
	return l.worker == nil && l.wanted() == noJob, cmp.Or(l.state.Expires(), l.nextRun())
}

// nextRun returns when the schedule starts the next run. A node that runs for one command starts no
// scheduled runs.
func (l *syncLogic) nextRun() time.Time {
	if l.cfg.OnDemand || l.state.Paused {
		return time.Time{}
	}
	return l.state.NextRun
}

// deadline returns when the sync becomes overdue, which is the time of the second scheduled run
// after the last success. It returns zero if the sync runs only on request.
func (l *syncLogic) deadline() time.Time {
	if l.nextRun().IsZero() || l.work.GetRemoving() {
		return time.Time{}
	}
	at := cmp.Or(l.state.LastSuccess, l.state.Created)
	for range 2 {
		at = schedule.Next(l.state.Spec.Every, l.state.Spec.Cron, at, at.Local())
	}
	return at
}

func (l *syncLogic) Stopped(ctx actor.Context) {
	entity.StopTimers(l.timer)
	for _, to := range l.removers {
		owner.Refuse(ctx, to, record.OutcomeUnknown(l.At.ID))
	}
	l.removers = nil
}

func syncNotFound(name string) *errcode.Error {
	return &errcode.Error{Code: errcode.SyncNotFound, Op: "find sync", Subject: name, Message: "there is no sync named " + namespace.Plain(name)}
}

func (l *syncLogic) refuse(code errcode.Code, why string) *errcode.Error {
	return &errcode.Error{Code: code, Op: "change sync", Subject: l.At.ID, Message: why}
}

func (l *syncLogic) HandleRequest(_ actor.Context, r *message.EntityRequest, to *actor.PID) *errcode.Error {
	switch {
	case l.state == nil && r.Op != message.OpCreate:
		return syncNotFound(l.At.ID)
	case r.Op == message.OpExists, r.Op == message.OpBatchEnded:
		return l.onBatchRequest(r, to)
	case r.Op == message.OpDelete:
		if l.removers = append(l.removers, to); !l.work.GetRemoving() {
			l.work.Removing = true
			l.Queue(entity.Save{}, syncAdvance{})
		}
		return nil
	case r.Op == message.OpGet:
	case l.state != nil && l.state.Draft && l.work.GetRemoving():
		return record.NotHere(l.At.ID) // the request is repeated when the draft is gone
	case l.state != nil && l.work.GetRemoving():
		return l.refuse(errcode.State, "the sync is being deleted; try again")
	default:
		if err := l.change(r); err != nil {
			return err
		}
		l.Queue(entity.Save{}, syncAdvance{})
	}
	// Capture the state now, so that it does not show an end whose write is queued behind the
	// response.
	shown := l.show()
	l.Answer(to, func() proto.Message { return shown })
	return nil
}

// onBatchRequest tells a batch whether it is still needed, or notes that it has ended.
func (l *syncLogic) onBatchRequest(r *message.EntityRequest, to *actor.PID) *errcode.Error {
	call := &clusterpb.GetCall{}
	if err := entity.Decode(r, call); err != nil {
		return err
	}
	if !slices.Contains(batchIDs(l.work), call.GetId()) {
		return syncNotFound(l.At.ID)
	}
	if r.Op == message.OpBatchEnded && l.worker != nil {
		l.worker.wakeUp()
	}
	l.Answer(to, nil)
	return nil
}

// batchIDs returns the batches that may exist.
func batchIDs(work *recordpb.SyncWork) []string {
	ids := slices.Clone(work.GetSpent())
	for _, b := range work.GetOpen() {
		if b.GetResult() == nil {
			ids = append(ids, b.GetId())
		}
	}
	return ids
}

func (l *syncLogic) show() *recordpb.Sync {
	shown := *l.state
	if shown.Runs = slices.Clone(shown.Runs); len(shown.Runs) > 0 {
		switch run := &shown.Runs[0]; {
		case l.work.GetAnnounce(): // whoever sees the end finds its task
			run.Status, run.Finished = syncs.StatusRunning, time.Time{}
		case !run.Status.Ended() && l.work.GetEnding() == "":
			shown.ShowPause(run)
		}
	}
	b := record.EncodeSync(&shown, l.sealed)
	b.Node = l.cfg.Self.Node
	return b
}

// startQueued begins the queued run if nothing blocks it, and reports whether it did.
func (l *syncLogic) startQueued() bool {
	s := l.state
	if !s.Queued || l.waits() || s.Active() != nil || l.worker != nil || l.wanted() != noJob {
		return false
	}
	run := syncs.Run{Number: s.QueuedRun, DryRun: l.work.GetQueuedDryRun(), Status: syncs.StatusRunning, Step: syncs.StepCopy, Started: time.Now().UTC()}
	l.retirePreview()
	if last := s.Last(); last != nil {
		if l.work.GetFollowed() && !last.DryRun && !run.DryRun {
			run.Earlier = syncs.EarlierRun{Number: last.Number, Counts: last.Counts, Table: last.Table}
			if l.work.GetOutdated() { // no task has told of its own earlier run either
				run.Earlier.Counts = last.Total()
			}
		}
		last.Table, last.Gaps = nil, nil
		last.Earlier.Table = nil
		run.Mounts, last.Mounts = last.Mounts, nil
	} else if s.SourceChange != nil {
		run.Mounts = s.SourceChange.Mounts
	}
	s.Runs = append([]syncs.Run{run}, s.Runs[:min(len(s.Runs), syncs.MaxRuns-1)]...)
	s.Queued, l.work = false, &recordpb.SyncWork{}
	return true
}

// waits reports whether runs wait for a user.
func (l *syncLogic) waits() bool { return l.state.Paused || l.state.Interrupted }

// wanted returns the job that the state calls for.
func (l *syncLogic) wanted() syncJob {
	active := l.state.Active() != nil
	switch {
	case l.work.GetRemoving():
		return removeJob
	case l.work.GetAnnounce():
		return wrapUpJob
	case active && l.work.GetEnding() != "":
		return abortJob
	case l.state.SourceChange.Settling():
		return sourceJob
	case active && l.waits() && !l.parked:
		return parkJob
	case l.state.Previewing():
		return previewJob
	case active && !l.waits():
		return runJob
	}
	return noJob
}

func (l *syncLogic) Perform(ctx actor.Context, effect any) {
	switch effect := effect.(type) {
	case syncAdvance:
		l.advance(ctx)
	case chan struct{}:
		close(effect)
	case syncForgotten:
		for _, to := range l.removers {
			l.Answer(to, nil)
		}
		l.state, l.worker, l.removers = nil, nil, nil
	}
}

// advance starts or stops the worker according to the state.
func (l *syncLogic) advance(ctx actor.Context) {
	if l.state == nil {
		return
	}
	if slices.Contains(l.Pending, any(entity.Save{})) { // a worker starts from a recorded state
		l.Queue(syncAdvance{})
		return
	}
	l.cfg.SyncMeter.SyncDeadline(l.At.ID, l.deadline())
	if l.checkSchedule(ctx) || l.checkExpiry() || l.startQueued() {
		l.Queue(entity.Save{}, syncAdvance{})
		return
	}
	job := l.wanted()
	switch {
	case l.worker != nil && (l.worker.job != job || l.previewIsGone()):
		l.worker.cancel()
	case l.worker == nil && job != noJob:
		c, cancel := context.WithCancel(l.Scope)
		w := newSyncWorker(l, job, l.Reporter(ctx), cancel)
		l.worker = w
		l.parked = l.parked && job == previewJob
		l.Go(ctx, func(context.Context) any {
			defer cancel()
			return w.do(c)
		})
	}
}

// checkSchedule queues a run that is due, and reports whether one was due.
func (l *syncLogic) checkSchedule(ctx actor.Context) bool {
	due, now := l.nextRun(), time.Now()
	if entity.StopTimers(l.timer); due.IsZero() {
		return false
	}
	if due.After(now) {
		l.timer = l.Later(ctx, due.Sub(now), &syncDue{})
		return false
	}
	if l.state.Queued {
		l.state.Dropped++
	} else {
		l.queue(l.state.Spec.DryRun)
	}
	l.state.NextRun = schedule.Next(l.state.Spec.Every, l.state.Spec.Cron, now, now)
	return true
}

func (l *syncLogic) HandleResult(_ actor.Context, msg any) {
	if l.state == nil {
		return
	}
	switch msg := msg.(type) {
	case *syncProgress:
		switch {
		case l.worker.job != previewJob:
			l.state.Runs[0] = msg.run
			l.work.Open, l.work.Spent, l.work.Done, l.work.Source = msg.work.GetOpen(), msg.work.GetSpent(), msg.work.GetDone(), msg.work.GetSource()
		case !l.previewIsGone():
			l.state.Preview.Run = msg.run
		}
		if msg.saved != nil {
			l.Queue(entity.Save{}, msg.saved)
		}
		return
	case *syncJobEnded:
		l.onJobEnded(msg.end)
	case *syncInterrupted:
		l.worker = nil
	}
	l.Queue(syncAdvance{})
}

// syncInterrupted reports that a worker has stopped before the end of its job.
type syncInterrupted struct{}

func (l *syncLogic) onJobEnded(end *runEnd) {
	job := l.worker.job
	if job == removeJob { // the worker stays, so that nothing starts before the record is gone
		l.Queue(entity.Forget{}, syncForgotten{})
		return
	}
	gone := l.previewIsGone()
	l.worker = nil
	switch run := l.state.Last(); {
	case gone:
	case job == previewJob:
		l.endPreview(end)
	case job == sourceJob:
		l.endSourceStep(end)
	case job == parkJob:
		l.parked = true
	case job == wrapUpJob:
		if l.work.Announce, l.work.Spent = false, nil; !run.DryRun {
			l.cfg.SyncMeter.SyncEnded(run.Status)
		}
		l.cfg.Logger.Info("sync ended", slog.String("sync", l.At.ID), slog.Int64("run", run.Number), slog.String("status", string(run.Status)))
	case job == runJob && end.status == syncs.StatusFailed:
		if l.work.GetEnding() == "" {
			l.work.Ending, run.Err = string(syncs.StatusFailed), end.err
		}
	default:
		l.endRun(run, end)
	}
	l.Queue(entity.Save{})
}

// endRun records the end of the active run, and leaves the rest to a wrapUpJob.
func (l *syncLogic) endRun(run *syncs.Run, end *runEnd) {
	run.Status = end.status
	run.Reason = end.reason
	run.Finished = time.Now().UTC()
	run.InFlight = 0
	outdated := l.work.GetOutdated() && l.state.Queued
	if l.state.Spec.Task != nil && !run.DryRun && !outdated {
		run.TaskID = syncTaskID(l.state, run, "task")
	}
	l.state.Index = end.index
	if run.Status == syncs.StatusSucceeded && !run.DryRun {
		l.endSourceChange()
		if !outdated {
			l.state.LastSuccess = run.Finished
		}
	}
	l.work = &recordpb.SyncWork{
		Spent:        batchIDs(l.work),
		Announce:     true,
		QueuedDryRun: l.work.GetQueuedDryRun(),
		Removing:     l.work.GetRemoving(),
		Source:       l.work.GetSource(),
		Followed:     l.work.GetFollowed(),
		Outdated:     outdated,
	}
}
