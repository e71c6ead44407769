package syncactor

import (
	"context"
	"crypto/sha256"
	"encoding/base32"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/actors/internal/entity"
	"godwit/actors/internal/groupactor"
	"godwit/actors/internal/message"
	"godwit/actors/record"
	"godwit/internal/panics"
	"godwit/internal/retry"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage/pages"
	"godwit/transfer/batch"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/request"
	"godwit/transfer/syncs"
	"godwit/transfer/task"
)

// syncWorker does one job of a sync in a goroutine, on a copy of the state. The actor uses only job,
// number, cancel and wakeUp.
type syncWorker struct {
	job syncJob
	// number is the number of the preview when the job began.
	number int64
	cancel context.CancelFunc
	wake   chan struct{}

	cfg    *SyncConfig
	report func(any)
	state  syncs.State
	run    syncs.Run
	work   *recordpb.SyncWork
	prefix string
	pages  *pages.Store
	// saved is the time of the last checkpoint. dirty means that there has been progress since
	// then.
	saved time.Time
	dirty bool
}

// runEnd describes how a run has ended, and holds the resulting index.
type runEnd struct {
	status syncs.Status
	reason string
	err    *errcode.Error
	index  syncs.Table
	// files is the number of files in an index that a sourceJob has rewritten.
	files int64
}

func newSyncWorker(l *syncLogic, job syncJob, report func(any), cancel context.CancelFunc) *syncWorker {
	w := &syncWorker{
		job: job, cancel: cancel, wake: make(chan struct{}, 1), cfg: l.cfg, report: report, state: *l.state, work: proto.CloneOf(l.work),
		prefix: pages.Prefix(l.At.ID, l.state.Created), saved: time.Now(),
	}
	if last := l.state.Last(); last != nil {
		w.run = *last
	}
	if l.state.Preview != nil {
		preview := *l.state.Preview
		w.state.Preview = &preview
		w.number = preview.Run.Number
	}
	w.state.Spec.MaxDelete.SourceChange = l.state.SourceChange
	w.state.Runs, w.pages = nil, pages.Open(l.cfg.Pages, w.prefix)
	return w
}

// wakeUp makes the worker poll its batches immediately.
func (w *syncWorker) wakeUp() {
	select {
	case w.wake <- struct{}{}:
	default:
	}
}

// do does the job and returns the message for the actor.
func (w *syncWorker) do(ctx context.Context) any {
	var end *runEnd
	switch w.job {
	case runJob:
		end = w.carryOut(ctx)
	case previewJob:
		end = w.preview(ctx)
	case sourceJob:
		end = w.changeSource(ctx)
	case abortJob:
		end = w.abort(ctx)
	case parkJob:
		w.tellAll(ctx, batchIDs(w.work), message.OpPause)
	case wrapUpJob:
		w.wrapUp(ctx)
	case removeJob:
		w.tellAll(ctx, batchIDs(w.work), message.OpDelete)
		w.cfg.Transfers.RemoveAll(ctx, syncs.TransferPrefix(w.state.Spec.Name))
		w.warn(ctx, "pages of a sync not removed", w.usePages(ctx, func() error { return w.pages.Remove(ctx) }))
	}
	if ctx.Err() != nil {
		return &syncInterrupted{}
	}
	return &syncJobEnded{end}
}

func (w *syncWorker) warn(ctx context.Context, problem string, err *errcode.Error) {
	if err != nil && ctx.Err() == nil {
		w.cfg.Logger.WarnContext(ctx, "sync has a problem", slog.String("sync", w.state.Spec.Name), slog.String("problem", problem), slog.Any("error", err))
	}
}

// usePages calls use until it succeeds, fails permanently, or ctx ends.
func (w *syncWorker) usePages(ctx context.Context, use func() error) *errcode.Error {
	return w.cfg.UsePages(ctx, w.prefix, func(*pages.Store) error { return use() })
}

// publish reports the state of the worker, which the actor may write at any time from then on.
func (w *syncWorker) publish(saved chan struct{}) {
	run := w.run
	run.Gaps = slices.Clone(run.Gaps)
	w.report(&syncProgress{run: run, work: proto.CloneOf(w.work), saved: saved})
}

// checkpoint blocks until the state of the worker is recorded.
func (w *syncWorker) checkpoint(ctx context.Context) *errcode.Error {
	saved := make(chan struct{})
	w.publish(saved)
	select {
	case <-saved:
		w.saved, w.dirty = time.Now(), false
		return nil
	case <-ctx.Done():
		return record.AsError(context.Cause(ctx))
	}
}

// ask sends one request to a batch.
func (w *syncWorker) ask(ctx context.Context, id, op string, req proto.Message) (*recordpb.BatchStatus, *errcode.Error) {
	ctx, cancel := context.WithTimeout(ctx, entity.AskTimeout)
	defer cancel()
	status := &recordpb.BatchStatus{}
	if err := entity.Ask(ctx, w.cfg.Cluster, record.Address{Kind: record.KindBatch, ID: id}, op, req, status); err != nil {
		return nil, record.AsError(err)
	}
	return status, nil
}

// maxTells bounds the attempts to pause or delete a batch. A batch that is not reached asks its sync
// later whether it is still needed.
const maxTells = 6

// tellAll sends a request to batches, and repeats it while a batch cannot be reached.
func (w *syncWorker) tellAll(ctx context.Context, ids []string, op string) {
	for failures := 1; failures <= maxTells; failures++ {
		var unreached atomic.Bool
		panics.ForEach(ctx, entity.ParallelRequests, ids, func(_ int, id string) {
			if _, err := w.ask(ctx, id, op, &recordpb.Batch{}); err != nil && err.Code != batch.NotFound {
				unreached.Store(true)
			}
		})
		if !unreached.Load() || retry.Wait(ctx, failures, w.cfg.Random) != nil {
			return
		}
	}
}

// wrapUp removes the data that an ended run no longer needs, and creates the run's tasks. It may be
// repeated.
func (w *syncWorker) wrapUp(ctx context.Context) {
	w.tellAll(ctx, w.work.GetSpent(), message.OpDelete)
	if status := w.run.Status; !w.run.DryRun && (status == syncs.StatusSucceeded || status == syncs.StatusCanceled) {
		w.cfg.Transfers.RemoveAll(ctx, syncs.TransferPrefix(w.state.Spec.Name))
	}
	for _, t := range w.tasks() {
		if err := groupactor.CreateTask(ctx, w.cfg.Cluster, w.cfg.Records.Sealer, &t); err != nil {
			w.warn(ctx, "task not created", record.AsError(err))
		}
	}
	through := w.run.Number
	if w.run.Status == syncs.StatusHeld {
		through-- // the run writes more pages if it is approved
	}
	keep := []syncs.Table{w.state.Index, w.run.Table, w.run.Earlier.Table}
	if p := w.state.Preview; p != nil {
		keep = append(keep, p.Run.Table)
	}
	w.warn(ctx, "old pages not removed", w.usePages(ctx, func() error { return w.pages.Sweep(ctx, through, keep...) }))
}

// hashID returns an id in the namespace of a sync. The id is derived from parts, so that the next
// owner creates no duplicate.
func hashID(sync, prefix string, parts ...any) string {
	sum := sha256.Sum256(fmt.Appendln(nil, parts...))
	return namespace.Qualify(namespace.Of(sync), prefix+"_"+strings.ToLower(base32.StdEncoding.WithPadding(base32.NoPadding).EncodeToString(sum[:15])))
}

// syncTaskID returns the id of a task that reports the end of a run. A run that is held for
// approval ends twice: once when it is held, and again after the approval.
func syncTaskID(s *syncs.State, run *syncs.Run, purpose string) string {
	return hashID(s.Spec.Name, "sync", s.Spec.Name, s.Created.UnixNano(), run.Number, run.Step, purpose)
}

// tasks returns the tasks that report the end of the run.
func (w *syncWorker) tasks() (tasks []task.State) {
	spec, run := &w.state.Spec, &w.run
	if run.DryRun || w.work.GetOutdated() {
		return nil
	}
	total := run.Total()
	counts, done := map[string]int64{}, int64(0)
	for o := syncs.New; o <= syncs.Failed; o++ {
		counts[o.String()] = total.Done[o].Files
		done += total.Done[o].Files
	}
	counts["extra"] = run.Cursor.Findings.Extra
	counts["verified"] = run.Counts.Verified
	failed := counts["failed"] + run.GapCount
	ns, name := namespace.Split(spec.Name)
	notice := request.Notice{
		ID: name, Status: string(run.Status), Error: namespace.PlainText(ns, run.Reason),
		Total: int(done + run.Counts.Pending.Files), Completed: int(done - counts["failed"]), Failed: int(failed),
	}
	if run.Err != nil {
		notice.Error = string(run.Err.Code)
	}
	if spec.Task != nil {
		t := *spec.Task
		data, _ := json.Marshal(map[string]any{ // of strings and numbers
			"name": name, "run": run.Number, "status": run.Status, "reason": notice.Error, "counts": counts,
			"unlistedFolders": run.GapCount, "startTime": run.Started, "finishTime": run.Finished, "report": "/godwit.v1.SyncService/ListSyncEntries",
			"warnings": append([]string{}, syncs.Warnings(spec, run)...),
		})
		t.Text, t.Tag = string(data), name
		tasks = append(tasks, task.State{ID: syncTaskID(&w.state, run, "task"), Spec: t})
	}
	for i, n := range spec.Notifications {
		template := n.Failure
		if run.Status == syncs.StatusSucceeded {
			template = n.Success
		}
		if text, err := notice.Render(template); err == nil && text != "" {
			t := task.Spec{Kind: task.Notification, Text: text, Channel: n.Channel, Tag: n.Tag}
			if n.TTL > 0 {
				t.Expires = run.Finished.Add(n.TTL)
			}
			tasks = append(tasks, task.State{ID: syncTaskID(&w.state, run, fmt.Sprint("notification ", i)), Spec: t})
		}
	}
	return tasks
}
