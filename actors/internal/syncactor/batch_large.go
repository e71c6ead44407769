package syncactor

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/entity"
	"godwit/actors/record"
	"godwit/internal/panics"
	"godwit/storage/syncio"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
	"godwit/transfer/syncs"
)

// largeFile is a pending entry that an ordinary transfer copies.
type largeFile struct {
	id string
	// recorded means that the batch's record has the id of the transfer, so the transfer may be
	// created.
	recorded bool
	// begun means that this batch may have started the transfer, so a completed transfer belongs to
	// this batch.
	begun bool
	// stop is nil unless a goroutine follows the transfer.
	stop context.CancelFunc
	// done is the number of bytes copied, and reason is why the transfer waits.
	done   int64
	reason string
}

type (
	// transferRecorded is the effect that is queued after the write that records a transfer's id.
	transferRecorded struct{ file *largeFile }
	largeProgress    struct {
		file   *largeFile
		done   int64
		reason string
	}
	// largeEnded reports the end of the work on a large file. Its entry is still pending if the
	// work was stopped or there is an error.
	largeEnded struct {
		entryDone
		err       *errcode.Error
		exhausted bool
	}
)

// addLarge notes that an entry needs a transfer. The record names the transfer before it is created,
// so that no crash leaves a transfer without a batch.
func (l *batchLogic) addLarge(i int, e syncs.Entry) {
	l.settle(i, e)
	f := &largeFile{id: syncs.TransferID(l.spec.Name, e.Path)}
	l.large[i] = f
	if slices.Contains(l.body.GetTransfers(), f.id) {
		f.recorded, f.begun = true, true
		return
	}
	l.body.Transfers = append(l.body.Transfers, f.id)
	l.Queue(entity.Save{}, transferRecorded{f})
}

// advanceLarge starts transfers. With a rate limit they run one at a time, after the small files, so
// that each may use the whole rate.
func (l *batchLogic) advanceLarge(ctx actor.Context) {
	limited := l.spec.Template.HasOwnRate()
	if time.Now().Before(l.notBefore) || limited && l.remaining() > int64(len(l.large)) {
		return
	}
	for _, i := range slices.Sorted(maps.Keys(l.large)) {
		if f := l.large[i]; f.recorded && f.stop == nil {
			l.startLarge(ctx, i, f)
		}
		if limited {
			return
		}
	}
}

func (l *batchLogic) startLarge(ctx actor.Context, i int, f *largeFile) {
	report, open := l.Reporter(ctx), l.mirrorOpener()
	job := &largeCopy{
		batches: l.cfg.Batches, spec: l.spec, id: f.id, begun: f.begun, entry: l.entries[i].Clone(), guard: l.guard,
		progress: func(done int64, reason string) { report(&largeProgress{f, done, reason}) },
	}
	c, stop := context.WithCancel(l.Scope)
	f.stop, f.begun = stop, true
	l.Go(ctx, func(context.Context) any {
		defer stop()
		m, err := open()
		if err == nil {
			err = job.run(c, m)
		}
		panics.Raise(err)
		msg := &largeEnded{entryDone: entryDone{i, job.entry}, exhausted: job.exhausted}
		if err != nil && c.Err() == nil {
			msg.err = record.AsError(err)
		}
		return msg
	})
}

func (l *batchLogic) onLargeEnded(msg *largeEnded) {
	l.large[msg.index].stop = nil
	switch {
	case msg.entry.Action == syncs.NoAction:
		delete(l.large, msg.index)
		l.settle(msg.index, msg.entry)
		l.noteProgress()
	case msg.err != nil && msg.exhausted:
		l.problem, l.givenUp = msg.err, true
	case msg.err != nil && !time.Now().Before(l.notBefore): // transfers that fail together count once
		l.onProblem(msg.err)
	}
}

// largeCopy copies one entry with a transfer. It runs outside the actor.
type largeCopy struct {
	batches  *Batches
	spec     *syncs.Spec
	id       string
	begun    bool
	entry    syncs.Entry
	guard    func(context.Context) error
	progress func(done int64, reason string)
	// exhausted means that the transfer has failed after all its retries.
	exhausted bool
}

// run copies the file and sets the entry's outcome, or returns an error that affects the whole sync
// run.
func (c *largeCopy) run(ctx context.Context, m *syncio.Mirror) error {
	spec, invalid := c.spec.File(c.id, &c.entry)
	if invalid != nil {
		c.entry.Fail(invalid)
		return nil
	}
	spec.RateLimit, spec.RateSchedule = c.spec.Template.RateLimit, c.spec.Template.RateSchedule
	end, err := c.transfer(ctx, &spec)
	if errcode.Has(err, errcode.NotFound) { // a user or an earlier batch has deleted the transfer
		end, err = c.transfer(ctx, &spec)
	}
	switch {
	case err != nil && (ctx.Err() != nil || syncio.StopsRun(record.AsError(err))):
		return err
	case err != nil:
		return c.fail(ctx, m, record.AsError(err))
	case end.Phase == transfer.PhaseFailed && m.ConcernsRun(ctx, end.Err):
		c.exhausted = true
		return end.Err
	case end.Phase == transfer.PhaseFailed:
		return c.fail(ctx, m, end.Err)
	case end.Phase == transfer.PhaseCompleted && isDoubtful(end, c.entry.Source):
		c.entry.Fail(end.Gen.Warning)
		return nil
	case end.Phase == transfer.PhaseCanceled:
		c.entry.Fail(errcode.Errorf(errcode.State, "the transfer %s was canceled; run the sync again to copy the file", c.id))
		return nil
	}
	if err := c.guard(ctx); err != nil {
		return err
	}
	if end.Skipped {
		return m.FinishExisting(ctx, &c.entry)
	}
	c.entry.Source = copiedVersion(*c.entry.Source, end)
	if err := m.Finish(ctx, &c.entry); err != nil {
		return err
	}
	if s := c.entry.Synced; s != nil && c.entry.Outcome != syncs.Failed && c.entry.Outcome != syncs.Vanished {
		s.CRC64, s.HasCRC64 = end.CRC64, end.HasCRC64
	}
	return nil
}

// isDoubtful reports whether a transfer warns that it may not have saved the listed file: its end is
// unconfirmed, or the server began to send a web page after the mirror had checked the file.
func isDoubtful(end *transfer.State, listed *content.Version) bool {
	switch warning := end.Gen.Warning; {
	case warning == nil:
		return false
	case warning.Code == errcode.WebPage:
		return listed.Size > syncs.LargeFile && listed.Size != end.Done()
	default:
		return warning.Code == errcode.Protocol
	}
}

// copiedVersion returns the version of the source that a transfer has copied. It returns the listed
// version unless the transfer proves a change, because some servers format versions differently in
// listings.
func copiedVersion(listed content.Version, end *transfer.State) *content.Version {
	copied := content.Version{Size: end.Done(), ETag: end.Gen.Validator.ETag, Precision: time.Second}
	copied.ModTime, _ = time.Parse(time.RFC1123, end.Gen.Validator.LastModified) // zero if unknown
	if pin := end.Spec.Outgoing.SourcePin; end.Spec.Direction == request.Upload {
		copied.ETag, copied.ModTime = pin.ETag, pin.Modified.Truncate(time.Second)
	}
	listed.Seen, copied.Seen = end.Gen.Validator.Date, end.Gen.Validator.Date
	changed := listed.Size >= 0 && listed.Size != copied.Size
	switch {
	case listed.ETag == "":
		copied.ETag = ""
		timed := !listed.ModTime.IsZero() && !copied.ModTime.IsZero() && listed.Precision <= time.Second
		changed = changed || timed && listed.ModTime.Unix() != copied.ModTime.Unix()
	case copied.ETag != "" && end.Spec.Source.Scheme().HasBuckets():
		changed = changed || strings.Trim(listed.ETag, `"`) != strings.Trim(copied.ETag, `"`)
	}
	if changed {
		return &copied
	}
	return &listed
}

// transfer runs the transfer to its end.
func (c *largeCopy) transfer(ctx context.Context, spec *request.Spec) (*transfer.State, error) {
	if err := c.batches.startTransfer(ctx, spec, c.begun); err != nil {
		return nil, err
	}
	var last *transfer.State
	err := c.batches.Transfers.Follow(ctx, c.id, func(snap *record.Snapshot) {
		last = &snap.State
		c.progress(last.Done()+snap.InFlight, waitReason(last))
	})
	return last, err
}

// waitReason returns why a transfer makes no progress, or "" if it makes progress or only waits for
// a slot.
func waitReason(s *transfer.State) string {
	switch {
	case s.Phase != transfer.PhasePaused && s.Phase != transfer.PhaseQueued:
		return ""
	case s.WaitReason != "":
		return s.WaitReason
	case slices.Contains(s.Pauses, transfer.PauseApplication):
		return "a transfer is paused; resume it: godwit transfer resume " + s.Spec.ID
	case s.Err != nil:
		return s.Err.Error()
	}
	return ""
}

// fail sets the entry's outcome after an error that concerns only this file.
func (c *largeCopy) fail(ctx context.Context, m *syncio.Mirror, err *errcode.Error) error {
	switch {
	case err.Code == errcode.DestExists:
		return m.FinishExisting(ctx, &c.entry)
	case err.Code == errcode.SourceMissing, err.Status == 404 && c.spec.Template.Direction == request.Download:
		return m.FinishMissing(ctx, &c.entry, err)
	default:
		c.entry.Fail(m.ExplainFailure(err))
	}
	return nil
}
