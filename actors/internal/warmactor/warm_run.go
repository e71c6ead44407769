package warmactor

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/entity"
	"godwit/actors/record"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/warm"
)

const (
	// warmCheckpoint is how long results are collected before they are recorded, and how long
	// downloads wait for the checks of other items.
	warmCheckpoint = 2 * time.Second
	// warmPatience is how long unfinished checks may delay the next run once it is due. It is
	// measured from the last result of a check.
	warmPatience = 10 * time.Second
)

// warmCheck is the first part of a run: it reads the list and checks the sources.
type warmCheck struct {
	ctx    context.Context
	cancel context.CancelFunc
	// open counts the items that are being checked. progress is the time of the last result, zero
	// while the list is read.
	open     int
	progress time.Time
	// found has the downloads that are still to be created. admitted has the sizes of the downloads
	// that were already accepted, by item index.
	found    []warmDownload
	admitted map[int]int64
}

// Effects of runs.
type (
	warmRecover     struct{}
	warmReload      struct{}
	warmAdvance     struct{}
	warmReadList    struct{ check *warmCheck }
	warmFinishCheck struct{ check *warmCheck }
	warmEnd         struct{ run string }
	// warmStep is work that later effects wait for.
	warmStep struct{ do func(context.Context) any }
)

// Results of goroutines and timers.
type (
	warmRecovered struct{ missing []string }
	warmListed    struct {
		check    *warmCheck
		list     []warm.ListEntry
		warnings []string
		err      *errcode.Error
	}
	warmChecked struct {
		check *warmCheck
		warmDownload
		// outcome is "" if the item must be downloaded.
		outcome warm.Outcome
		err     *errcode.Error
	}
	warmCreated struct {
		transfers []string
		refused   map[string]*errcode.Error
	}
	// warmEnded reports the end of a download; state is nil if the download was deleted.
	warmEnded struct {
		transfer string
		state    *transfer.State
	}
	warmRemoved       struct{ destinations []string }
	warmCheckpointDue struct{}
)

func (l *warmLogic) HandleResult(ctx actor.Context, msg any) {
	switch msg := msg.(type) {
	case *warmStopped:
		l.onStopped(ctx, msg)
	case *warmRecovered:
		l.onRecovered(ctx, msg.missing)
	case *warmListed:
		l.onListed(ctx, msg)
	case *warmChecked:
		l.onChecked(ctx, msg)
	case *warmCreated:
		for id, e := range msg.refused {
			l.state.Refuse(id, e)
		}
		l.follow(ctx, msg.transfers)
	case *warmEnded:
		if !l.stopping && l.recordResult(msg.transfer, msg.state) {
			l.checkpointSoon(ctx)
		}
	case *warmRemoved:
		if l.state.Removed(msg.destinations) {
			l.commit()
		}
	case *warmCheckpointDue:
		l.onCheckpoint()
	}
	if l.Owns() {
		l.advance(ctx)
	}
}

// advance ends a run that is complete, and begins a run that is due.
func (l *warmLogic) advance(ctx actor.Context) {
	s, due := &l.state, l.state.Next
	if l.body == nil || l.stopping {
		return
	}
	if s.Fetching && len(s.Pending()) == 0 {
		if end := (warmEnd{s.Run}); !slices.Contains(l.Pending, any(end)) && (len(s.Obsolete) == 0 || l.commit()) {
			l.removeObsolete()
			l.Queue(end)
		}
		return
	}
	if due.IsZero() || l.check != nil && l.check.progress.IsZero() {
		return
	}
	if l.check != nil && due.Before(l.check.progress.Add(warmPatience)) {
		due = l.check.progress.Add(warmPatience)
	}
	if wait := time.Until(due); wait > 0 {
		l.timer = l.Reschedule(ctx, l.timer, wait, &warmAdvance{})
		return
	}
	l.begin()
}

// findDownloads determines which downloads the previous owner recorded but did not create.
func (l *warmLogic) findDownloads(ctx actor.Context) {
	work, run, named := l.work(), l.state.Run, l.state.Pending()
	if !l.state.Running || l.state.Fetching {
		named = nil
	}
	l.Await(ctx, func(c context.Context) any {
		missing := work.Transfers.Missing(c, named)
		work.join(c, run, slices.DeleteFunc(named, func(id string) bool { return slices.Contains(missing, id) }))
		return &warmRecovered{missing}
	})
}

// onRecovered resumes the work that the record describes.
func (l *warmLogic) onRecovered(ctx actor.Context, missing []string) {
	if l.stopping {
		return
	}
	l.state.Recover(missing, time.Now())
	l.follow(ctx, l.state.Pending())
	l.removeObsolete()
	switch {
	case l.state.Fetching:
		l.closeGroup()
	case l.state.Running && l.check == nil:
		l.startCheck()
	}
}

// begin starts a run, which takes over the unfinished downloads of the previous one.
func (l *warmLogic) begin() {
	if l.state.Running {
		l.endCheck()
		l.closeGroup()
	}
	l.state.Begin(time.Now())
	l.startCheck()
}

func (l *warmLogic) startCheck() {
	l.check = &warmCheck{admitted: map[int]int64{}}
	l.check.ctx, l.check.cancel = context.WithCancel(l.Scope)
	if check := l.check; l.commit() {
		l.Queue(warmReadList{check})
	}
}

func (l *warmLogic) endCheck() {
	if l.check != nil {
		l.check.cancel()
		l.check = nil
	}
}

// readList reads the list, and cancels the downloads that are no longer on it.
func (l *warmLogic) readList(ctx actor.Context, check *warmCheck) {
	work, state := l.work(), l.state
	state.Items, state.Obsolete = slices.Clone(state.Items), nil
	l.Go(ctx, func(context.Context) any {
		msg := &warmListed{check: check}
		if msg.list, msg.warnings, msg.err = work.list(check.ctx); msg.err == nil {
			if _, err := work.cancel(check.ctx, state.SetList(msg.list, backend.Identify), "the list has changed"); err != nil {
				msg.err = record.AsError(err)
			}
		}
		return msg
	})
}

func (l *warmLogic) onListed(ctx actor.Context, msg *warmListed) {
	check := msg.check
	if check != l.check {
		return
	}
	if msg.err != nil {
		l.logFailure(msg.err)
		l.endCheck()
		l.closeGroup()
		l.state.Fail(msg.err, time.Now())
		l.commit()
		return
	}
	l.state.SetList(msg.list, backend.Identify)
	l.state.ListWarnings = msg.warnings
	var candidates []warmDownload
	for i := range l.state.Items {
		item := &l.state.Items[i]
		if item.Outcome != "" || item.Transfer != "" {
			continue
		}
		if spec, e := l.state.Request(item); e != nil {
			item.Outcome, item.Err = warm.Failed, e
		} else {
			candidates = append(candidates, warmDownload{item: i, request: spec, size: spec.Size, latest: item.Latest()})
		}
	}
	check.open, check.progress = len(candidates), time.Now()
	if check.open == 0 {
		l.startDownloads()
		return
	}
	work, report := l.work(), l.Reporter(ctx)
	l.Go(ctx, func(context.Context) any {
		work.checkAll(check, candidates, report)
		return nil
	})
}

func (l *warmLogic) onChecked(ctx actor.Context, msg *warmChecked) {
	check := msg.check
	if check != l.check {
		return
	}
	item := &l.state.Items[msg.item]
	if item.Outcome, item.Err = msg.outcome, msg.err; msg.outcome == "" {
		check.found = append(check.found, msg.warmDownload)
	}
	check.progress = time.Now()
	if check.open--; check.open == 0 {
		l.startDownloads()
	} else {
		l.checkpointSoon(ctx)
	}
}

// startDownloads records the downloads that were found, and then creates them.
func (l *warmLogic) startDownloads() {
	check, sizes := l.check, map[int]int64{}
	for _, d := range check.found {
		sizes[d.item] = d.size
	}
	l.state.ApplyMaxBytes(sizes, check.admitted)
	downloads := slices.DeleteFunc(check.found, func(d warmDownload) bool { return l.state.Items[d.item].Outcome != "" })
	check.found = nil
	for _, d := range downloads {
		l.state.Items[d.item].Transfer, check.admitted[d.item] = d.request.ID, d.size
	}
	if len(downloads) > 0 {
		if !l.commit() {
			return
		}
		work, run := l.work(), l.state.Run
		l.Queue(&warmStep{func(c context.Context) any { return work.create(c, check.ctx, run, downloads) }})
	}
	if check.open == 0 {
		l.Queue(warmFinishCheck{check})
	}
}

// finishCheck ends the checking part of a run, once all its downloads have been created.
func (l *warmLogic) finishCheck(check *warmCheck) {
	if check != l.check {
		return
	}
	l.endCheck()
	l.state.Fetching = true
	if len(l.state.Pending()) == 0 || l.commit() {
		l.closeGroup()
	}
}

func (l *warmLogic) group() warmGroup {
	if !l.state.Running {
		return warmGroup{}
	}
	return warmGroup{id: l.state.Run, hasMembers: slices.ContainsFunc(l.state.Items, l.state.InRun)}
}

// closeGroup lets the completion group of the run fire.
func (l *warmLogic) closeGroup() {
	work, group := l.work(), l.group()
	l.Queue(&warmStep{func(c context.Context) any {
		if err := work.Transfers.Repeat(c, func() error { return work.closeGroup(c, group) }); err != nil && c.Err() == nil {
			work.log.WarnContext(c, "the completion group of a warm set was not enabled", slog.Any("error", err))
		}
		return &warmAdvance{}
	}})
}

func (l *warmLogic) follow(ctx actor.Context, transfers []string) {
	if len(transfers) == 0 {
		return
	}
	work, report := l.work(), l.Reporter(ctx)
	l.Go(ctx, func(c context.Context) any {
		work.Transfers.Follow(c, transfers, func(id string, end *transfer.State) {
			report(&warmEnded{transfer: id, state: end})
		})
		return nil
	})
}

// recordResult notes how a download has ended, and reports whether an item was waiting for it.
func (l *warmLogic) recordResult(id string, t *transfer.State) bool {
	item := l.state.Awaiting(id)
	switch {
	case item == nil:
		return false
	case t == nil:
		item.Outcome, item.Err = warm.Failed, errcode.Errorf(errcode.NotFound, "its download was deleted")
	case t.Phase == transfer.PhaseFailed:
		item.Outcome, item.Err = warm.Failed, t.Err
	case t.Phase != transfer.PhaseCompleted:
		item.Outcome, item.Err = warm.Failed, errcode.Errorf(errcode.State, "its download was canceled")
		l.state.Discard(item, t.Spec.Destination.URL())
	default:
		if t.Gen.Warning != nil {
			l.cfg.Logger.Warn("a download of a warm set has a warning", slog.String("set", l.At.ID),
				slog.String("transfer", id), slog.Any("warning", t.Gen.Warning))
		}
		l.state.AddVersion(item, warm.Version{
			Destination: t.Spec.Destination.URL(), Validator: t.Gen.Validator, Size: t.Done(), CRC64: t.CRC64, HasCRC64: t.HasCRC64,
			Requested: backend.Identify(item.URL), Checksum: item.Checksum, Stored: t.Gen.Stored, Warning: t.Gen.Warning, Time: l.state.Started,
		})
	}
	return true
}

func (l *warmLogic) checkpointSoon(ctx actor.Context) {
	if l.checkpoint == nil {
		l.checkpoint = l.Later(ctx, warmCheckpoint, &warmCheckpointDue{})
	}
}

func (l *warmLogic) onCheckpoint() {
	l.checkpoint = nil
	switch {
	case l.body == nil || l.stopping:
	case l.check != nil && len(l.check.found) > 0:
		l.startDownloads()
	case l.commit():
		l.removeObsolete()
	}
}

// removeObsolete removes old versions. The state must be committed, so that their successors are
// recorded first.
func (l *warmLogic) removeObsolete() {
	if work, old := l.work(), slices.Clone(l.state.Obsolete); len(old) > 0 {
		l.Queue(&warmStep{func(c context.Context) any { return &warmRemoved{work.remove(c, old)} }})
	}
}

func (l *warmLogic) end(run string) {
	if l.state.Run != run || !l.state.Running || l.stopping {
		return
	}
	entity.StopTimers(l.checkpoint)
	l.checkpoint = nil
	if l.state.End(time.Now()); !l.commit() {
		return
	}
	counts := map[warm.Outcome]int{}
	for i := range l.state.Items {
		counts[l.state.Items[i].Outcome]++
	}
	l.cfg.Logger.Info("warm set looked at", slog.String("set", l.At.ID), slog.Int("new", counts[warm.New]),
		slog.Int("unchanged", counts[warm.Unchanged]), slog.Int("failed", counts[warm.Failed]), slog.Int("skipped", counts[warm.Skipped]))
	l.Queue(warmAdvance{})
}
