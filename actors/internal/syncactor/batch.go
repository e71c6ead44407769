package syncactor

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"godwit/actors/internal/admission"
	"godwit/actors/internal/entity"
	"godwit/actors/internal/message"
	"godwit/actors/internal/owner"
	"godwit/actors/record"
	"godwit/internal/panics"
	"godwit/internal/retry"
	clusterpb "godwit/protos/godwit/cluster/v1"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage/pages"
	"godwit/transfer/errcode"
	"godwit/transfer/syncs"
)

const (
	// batchTick is how often a working batch checks its links and reports to admission.
	batchTick = time.Second
	// batchCheckpoint is the shortest time between two writes of progress to the record.
	batchCheckpoint = 10 * time.Second
	// A batch that has received no request for orphanAfter asks its sync whether it is still needed.
	// A batch without work then asks every orphanRecheck.
	orphanAfter   = 30 * time.Second
	orphanRecheck = time.Hour
)

// batchNotFound is the code with which a batch that does not exist responds. No user sees it, and
// syncs on nodes of earlier releases expect this value.
const batchNotFound = errcode.TaskNotFound

// batchLogic executes one page of a sync run's plan. Requests and results only change its state;
// advance then starts or stops the work that the state calls for.
//
// A batch of small files costs four writes: creating its record, storing the result page, recording
// its end, and deleting its record. The sync polls the batch, so a lost message causes only a
// delay.
type batchLogic struct {
	*entity.Shell
	cfg *SyncConfig
	batchState
}

// batchState is the state that loading the record resets.
type batchState struct {
	// body is nil if the batch does not exist.
	body *recordpb.Batch
	spec *syncs.Spec
	// entries is nil until the plan is read. finished has the entries that this batch has executed.
	// recorded is how many of the finished entries are in the record.
	entries, finished []syncs.Entry
	recorded          int
	counts            syncs.Counts
	// resumed means that earlier work on the batch may have been interrupted.
	resumed bool
	// held means that an earlier process left the batch unfinished, and no command has resumed it.
	held bool
	// parked means that the batch is paused and its transfers have been paused too.
	parked bool
	// deleting means that the batch is being deleted. deleters are the senders that wait for the
	// deletion.
	deleting bool
	deleters []*actor.PID

	// step is the running step, or nil. No other work starts while a step runs.
	step *batchStep
	// small copies the small files; nil unless the batch has requested a slot.
	small *smallFiles
	// large has the pending entries that need a transfer, by index.
	large map[int]*largeFile

	// problem is an error that affects the whole run. The batch retries at notBefore, unless it has
	// given up.
	problem   *errcode.Error
	failures  int
	notBefore time.Time
	givenUp   bool
	// restriction is why the node's links or resources allow no work now.
	restriction string

	timer *time.Timer
	// asked is the time of the last request, and saved is the time of the last write.
	asked, saved time.Time
	// checking means that the sync is being asked whether it needs the batch. needed means that the
	// sync confirmed this, and has sent nothing since.
	checking, needed bool
}

// batchStep is a step such as reading the plan or writing the result.
type batchStep struct {
	// cancel interrupts the step. It is nil if the step cannot be interrupted, in which case a
	// deletion waits for it.
	cancel context.CancelFunc
}

type (
	batchTicked struct{}
	// batchAdvance and batchAnnounce are effects.
	batchAdvance  struct{}
	batchAnnounce struct{}
	// stepEnded carries the change of state that ends a step.
	stepEnded   struct{ apply func() }
	syncChecked struct{ err error }
)

// Receive implements actor.Actor. Messages from admission are handled like results.
func (l *batchLogic) Receive(ctx actor.Context) {
	switch msg := ctx.Message().(type) {
	case *admission.Granted, *admission.ConnectionsChanged, *admission.Preempt:
		if l.Owns() {
			l.HandleResult(ctx, msg)
			l.Step(ctx)
		}
	default:
		l.Shell.Receive(ctx)
	}
}

func (l *batchLogic) Restore(ctx actor.Context, body []byte) error {
	l.reset(ctx)
	if body == nil {
		return nil
	}
	b := &recordpb.Batch{}
	if proto.Unmarshal(body, b) != nil {
		return errors.New("its record is not readable")
	}
	if err := l.open(b); err != nil {
		return err
	}
	l.resumed = true
	l.held = l.cfg.OnDemand && l.Record.Envelope.GetOwner().GetIncarnation() != l.cfg.Self.Incarnation
	l.parked = l.held // the node holds the transfers of an earlier process
	l.Queue(batchAdvance{})
	return nil
}

// reset forgets the batch.
func (l *batchLogic) reset(ctx actor.Context) {
	l.Stopped(ctx)
	l.batchState = batchState{large: map[int]*largeFile{}, asked: time.Now(), saved: time.Now()}
}

// open initializes the batch from a record body.
func (l *batchLogic) open(b *recordpb.Batch) (err error) {
	if l.spec, err = record.OpenSync(b.GetSealed(), l.At.Key(), l.cfg.Records.Sealer); err != nil {
		return err
	}
	if l.finished, err = pages.EntriesOf(b.GetFinished()); err != nil {
		return err
	}
	l.body, l.recorded, l.counts = b, len(l.finished), pages.RefOf(b.GetPlan()).Counts
	if l.ended() {
		l.counts, l.problem = pages.RefOf(b.GetResult()).Counts, record.DecodeError(b.GetError())
	}
	return nil
}

func (l *batchLogic) Encode() (proto.Message, error) {
	l.saved, l.recorded, l.body.Finished = time.Now(), len(l.finished), nil
	if !l.ended() && len(l.finished) > 0 {
		slices.SortFunc(l.finished, func(a, b syncs.Entry) int { return strings.Compare(a.Path, b.Path) })
		l.body.Finished = pages.EntriesProto(l.finished)
	}
	return l.body, nil
}

func (l *batchLogic) ended() bool  { return l.body.GetResult() != nil }
func (l *batchLogic) paused() bool { return !l.ended() && (l.held || l.body.GetPaused()) }

func (l *batchLogic) Idle() (bool, time.Time) {
	if l.body == nil {
		return true, time.Time{}
	}
	resting := l.ended() || l.paused() && l.parked && !l.body.GetCanceled()
	return resting && l.needed && l.step == nil && !l.deleting, time.Now().Add(orphanRecheck)
}

func (l *batchLogic) Stopped(ctx actor.Context) {
	entity.StopTimers(l.timer)
	l.releaseSlot(ctx)
	for _, to := range l.deleters {
		owner.Refuse(ctx, to, record.OutcomeUnknown(l.At.ID))
	}
	l.deleters = nil
}

func (l *batchLogic) HandleRequest(_ actor.Context, r *message.EntityRequest, to *actor.PID) *errcode.Error {
	l.asked, l.needed = time.Now(), false
	switch {
	case r.Op == message.OpDelete && l.body == nil:
		l.Answer(to, nil)
		return nil
	case r.Op == message.OpDelete:
		l.deleting, l.deleters = true, append(l.deleters, to)
		l.Queue(batchAdvance{})
		return nil
	case l.deleting:
		return &errcode.Error{Code: errcode.Overloaded, Op: "reach batch", Subject: l.At.ID, Message: "the batch is being deleted; try again"}
	case l.body == nil && r.Op != message.OpCreate:
		return &errcode.Error{Code: batchNotFound, Op: "find batch", Subject: l.At.ID, Message: "there is no batch with this id"}
	}
	if err := l.change(r); err != nil {
		return err
	}
	// Capture the status now, so that it does not show an end whose write is queued behind the
	// response.
	status := l.status()
	l.Answer(to, func() proto.Message { return status })
	if r.Op != message.OpGet {
		l.Queue(batchAdvance{})
	}
	return nil
}

// change applies a request, and queues a write if the record changes.
func (l *batchLogic) change(r *message.EntityRequest) *errcode.Error {
	switch r.Op {
	case message.OpGet:
	case message.OpCreate:
		return l.create(r)
	case message.OpPause:
		if !l.ended() && !l.body.GetPaused() {
			l.body.Paused = true
			l.Queue(entity.Save{})
		}
	case message.OpCancel:
		if !l.body.GetCanceled() {
			l.body.Canceled = true
			l.Queue(entity.Save{})
		}
	default:
		return entity.Unreadable(r.Op)
	}
	return nil
}

// create creates the batch, or resumes it with the settings of the request.
func (l *batchLogic) create(r *message.EntityRequest) *errcode.Error {
	if l.body != nil && !l.paused() {
		return nil
	}
	b := &recordpb.Batch{}
	if err := entity.Decode(r, b); err != nil {
		return err
	}
	if l.body == nil {
		b.Created = record.Timestamp(time.Now())
		if err := l.open(b); err != nil {
			return record.Quarantined(l.At.ID, err)
		}
	} else if spec, err := record.OpenSync(b.GetSealed(), l.At.Key(), l.cfg.Records.Sealer); err == nil {
		l.spec, l.body.Sealed = spec, b.GetSealed()
	}
	l.body.Paused, l.held, l.parked = false, false, false
	l.failures, l.notBefore = 0, time.Time{}
	l.Queue(entity.Save{})
	return nil
}

func (l *batchLogic) status() *recordpb.BatchStatus {
	s := &recordpb.BatchStatus{
		Counts: pages.CountsProto(l.counts), Paused: l.paused(), Result: l.body.GetResult(), Error: record.EncodeError(l.problem),
	}
	if l.ended() || l.paused() {
		return s
	}
	working := l.small.running()
	s.InFlight = l.small.inFlight()
	for _, f := range l.large {
		s.InFlight += f.done
		if working = working || f.stop != nil && f.reason == ""; f.reason > s.GetReason() {
			s.Reason = f.reason
		}
	}
	s.InFlight = min(s.GetInFlight(), l.counts.Pending.Bytes)
	switch {
	case l.problem != nil:
		s.Reason = l.problem.Error()
	case l.restriction != "":
		s.Reason = l.restriction
	case l.small.running() && l.small.retrying != "":
		s.Reason = l.small.retrying
	case working:
		s.Reason = ""
	}
	return s
}

func (l *batchLogic) Perform(ctx actor.Context, effect any) {
	switch effect := effect.(type) {
	case batchAdvance:
		l.advance(ctx)
	case batchAnnounce:
		l.announce()
	case batchForgotten:
		l.onForgotten(ctx)
	case transferRecorded:
		effect.file.recorded = true
		l.advance(ctx)
	}
}

func (l *batchLogic) HandleResult(ctx actor.Context, msg any) {
	if l.body == nil {
		return
	}
	switch msg := msg.(type) {
	case *entryDone:
		l.onEntryDone(msg)
		return
	case *filesRetrying:
		l.onFilesRetrying(msg)
		return
	case *largeProgress:
		msg.file.done, msg.file.reason = msg.done, msg.reason
		return
	case *batchTicked:
		l.onTick(ctx)
	case *stepEnded:
		l.step = nil
		msg.apply()
	case *syncChecked:
		l.checking, l.asked, l.needed = false, time.Now(), msg.err == nil
		l.deleting = l.deleting || errors.Is(msg.err, &errcode.Error{Code: errcode.SyncNotFound})
	case *largeFound:
		l.addLarge(msg.index, msg.entry)
	case *largeEnded:
		l.onLargeEnded(msg)
	case *smallEnded:
		l.onSmallEnded(ctx, msg)
	case *admission.Granted, *admission.ConnectionsChanged, *admission.Preempt, *connectionsTaken:
		l.onAdmission(ctx, msg)
	}
	l.Queue(batchAdvance{})
}

// advance starts and stops work according to the state. No write is in progress when it runs.
func (l *batchLogic) advance(ctx actor.Context) {
	if l.body == nil {
		return
	}
	if l.timer == nil {
		l.timer = l.Later(ctx, batchTick, &batchTicked{})
	}
	ending := l.body.GetCanceled() || l.givenUp
	switch {
	case l.step != nil:
		if l.deleting && l.step.cancel != nil {
			l.step.cancel()
		}
	case (l.deleting || ending || l.paused()) && !l.stopWork(ctx):
	case l.deleting:
		l.remove(ctx)
	case l.ended():
	case l.paused() && !ending:
		l.park(ctx)
	case l.entries == nil:
		l.readPlan(ctx)
	case ending || l.remaining() == 0 && !l.small.running() && l.stopWork(ctx):
		l.writeResult(ctx)
	default:
		l.advanceSmall(ctx)
		l.advanceLarge(ctx)
	}
}

// stopWork stops copying, and reports whether all copying has ended.
func (l *batchLogic) stopWork(ctx actor.Context) bool {
	stopped := l.stopSmall(ctx)
	for _, f := range l.large {
		if f.stop != nil {
			f.stop()
			stopped = false
		}
	}
	return stopped
}

// remaining returns the number of entries that the batch has yet to execute.
func (l *batchLogic) remaining() int64 {
	if l.body.GetDeletes() {
		return l.counts.Deletable.Files
	}
	return l.counts.Pending.Files
}

// settle replaces a pending entry with its outcome.
func (l *batchLogic) settle(i int, e syncs.Entry) {
	var before, after syncs.Counts
	before.Count(&l.entries[i], l.body.GetRun())
	after.Count(&e, l.body.GetRun())
	l.counts.Add(after)
	l.counts.Subtract(before)
	if l.entries[i] = e; e.Action == syncs.NoAction {
		l.finished = append(l.finished, e)
	}
}

func (l *batchLogic) onTick(ctx actor.Context) {
	l.timer = nil
	l.reportProgress(ctx)
	if len(l.finished) > l.recorded && !l.ended() && !l.deleting && time.Since(l.saved) >= batchCheckpoint {
		l.Queue(entity.Save{})
	}
	if time.Since(l.asked) < orphanAfter || l.checking || l.deleting {
		return
	}
	l.checking = true
	to, call := l.syncAddress(), &clusterpb.GetCall{Id: l.At.ID}
	l.Go(ctx, func(c context.Context) any {
		c, cancel := context.WithTimeout(c, entity.AskTimeout)
		defer cancel()
		return &syncChecked{entity.Ask(c, l.cfg.Cluster, to, message.OpExists, call, nil)}
	})
}

func (l *batchLogic) syncAddress() record.Address {
	return record.Address{Kind: record.KindSync, ID: l.body.GetSync()}
}

// announce notifies the sync that the batch has ended, so that the sync need not wait for its next
// poll.
func (l *batchLogic) announce() {
	to, call := l.syncAddress(), &clusterpb.GetCall{Id: l.At.ID}
	c, cancel := context.WithTimeout(context.WithoutCancel(l.Scope), entity.AskTimeout)
	panics.Go(c, func() {
		defer cancel()
		_ = entity.Ask(c, l.cfg.Cluster, to, message.OpBatchEnded, call, nil)
	})
}

// begin runs a step in a goroutine. The function that work returns runs in the actor.
func (l *batchLogic) begin(ctx actor.Context, interruptible bool, work func(context.Context) func()) {
	c, cancel := context.WithCancel(l.Scope)
	if l.step = (&batchStep{}); interruptible {
		l.step.cancel = cancel
	}
	l.Go(ctx, func(context.Context) any {
		defer cancel()
		return &stepEnded{work(c)}
	})
}

// usePages calls use until it succeeds, fails permanently, or ctx ends.
func (c *SyncConfig) usePages(ctx context.Context, prefix string, use func(*pages.Store) error) *errcode.Error {
	store := pages.Open(c.Pages, prefix)
	for failures := 1; ; failures++ {
		err := use(store)
		if err == nil {
			return nil
		}
		if pages.IsLost(err) {
			return &errcode.Error{Code: errcode.StoreCorrupt, Message: "a page of the run is missing or damaged in the state store; run the sync again", Err: err}
		}
		e := record.StoreError(err)
		if e.Code.Class() != errcode.Transient || retry.Wait(ctx, failures, c.Random) != nil {
			return e
		}
	}
}

// readPlan reads the entries and applies the recorded progress.
func (l *batchLogic) readPlan(ctx actor.Context) {
	prefix, plan := l.body.GetPages(), pages.RefOf(l.body.GetPlan())
	l.begin(ctx, true, func(c context.Context) func() {
		var entries []syncs.Entry
		err := l.cfg.usePages(c, prefix, func(s *pages.Store) (err error) {
			entries, err = s.Get(c, plan)
			return err
		})
		return func() {
			if err != nil {
				l.end(plan, err)
				return
			}
			l.entries, l.counts = append(make([]syncs.Entry, 0, len(entries)), entries...), syncs.Counts{}
			for _, e := range l.finished {
				if i, found := slices.BinarySearchFunc(l.entries, e.Path, func(e syncs.Entry, path string) int { return strings.Compare(e.Path, path) }); found {
					l.entries[i] = e
				}
			}
			for i := range l.entries {
				l.counts.Count(&l.entries[i], l.body.GetRun())
			}
		}
	})
}

// writeResult cleans up after unfinished entries and writes the result page.
func (l *batchLogic) writeResult(ctx actor.Context) {
	prefix, run, plan, entries := l.body.GetPages(), l.body.GetRun(), pages.RefOf(l.body.GetPlan()), l.entries
	transfers, discard := slices.Clone(l.body.GetTransfers()), l.discarder()
	canceled, problem := l.body.GetCanceled(), l.problem
	if canceled || l.remaining() == 0 {
		problem = nil
	}
	l.begin(ctx, true, func(c context.Context) func() {
		discard(c)
		if canceled || problem != nil {
			l.cfg.Batches.pauseTransfers(c, transfers)
		}
		var result syncs.PageRef
		err := l.cfg.usePages(c, prefix, func(s *pages.Store) (err error) {
			result, err = s.Put(c, run, entries)
			return err
		})
		if err != nil {
			result, problem = plan, err
		}
		return func() { l.end(result, problem) }
	})
}

// end records the end of the batch.
func (l *batchLogic) end(result syncs.PageRef, problem *errcode.Error) {
	if l.deleting {
		return
	}
	l.body.Result, l.body.Error = pages.RefProto(result), record.EncodeError(problem)
	l.counts, l.problem, l.entries, l.finished = result.Counts, problem, nil, nil
	clear(l.large)
	l.Queue(entity.Save{}, batchAnnounce{})
}

// park records the progress of a paused batch and pauses its transfers.
func (l *batchLogic) park(ctx actor.Context) {
	if l.parked {
		return
	}
	if l.parked = true; len(l.finished) > l.recorded {
		l.Queue(entity.Save{})
	}
	transfers := slices.Clone(l.body.GetTransfers())
	l.begin(ctx, true, func(c context.Context) func() {
		l.cfg.Batches.pauseTransfers(c, transfers)
		return func() {}
	})
}

// remove deletes the transfers of the batch, then its record. After a regular end, transfers with
// partial content are kept, so that a later batch resumes them.
func (l *batchLogic) remove(ctx actor.Context) {
	transfers, discard := slices.Clone(l.body.GetTransfers()), l.discarder()
	keepPartial := l.ended() && !l.body.GetCanceled()
	l.begin(ctx, false, func(c context.Context) func() {
		discard(c)
		l.cfg.Batches.removeTransfers(c, transfers, keepPartial)
		return func() {
			// Writes that are already queued still need the body, so the batch is forgotten only
			// after they are done.
			l.step = &batchStep{}
			l.Queue(entity.Forget{}, batchForgotten{})
		}
	})
}

// batchForgotten is the effect that follows the deletion of the record.
type batchForgotten struct{}

func (l *batchLogic) onForgotten(ctx actor.Context) {
	for _, to := range l.deleters {
		l.Answer(to, nil)
	}
	l.deleters = nil
	l.reset(ctx)
}
