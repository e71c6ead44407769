package transferactor

import (
	"cmp"
	"context"
	"errors"
	"net/http" //nolint:depguard // only for http.Header; no request is made here
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/copying/ends"
	"godwit/actors/internal/copying/fetch"
	"godwit/actors/internal/scheduling/admission"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/filemove"
	"godwit/storage/hedge"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/parts"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// ioState holds the I/O resources and flags that one step of a transfer sets up and later steps use.
type ioState struct {
	source           backend.Opener  // used by the last Open effect and the requests that follow it
	hedged           *hedge.Source   // the innermost part of source
	copiesFromLeader bool            // the bytes come from another transfer that downloads the same URL
	moveProbe        *filemove.Probe // checks that a move's source and destination differ; used only by its goroutines
	window           *fetch.Window   // used by the last Fetch effect; nil if the whole file is kept
	// partsKnown is set once this actor has created the multipart upload or listed its parts. Until then the parts must
	// not be flushed to disk, because some of those listed in the record may have been lost in a power failure.
	partsKnown bool
	// flushed is the number of stored bytes at the last flush since then.
	flushed int64
	// overdueRun is the last run that exceeded the maximum time, or nil. It is atomic because a timer sets it.
	overdueRun atomic.Pointer[fetch.Run]
}

type (
	// eventReported carries an event from a goroutine to the state machine.
	eventReported struct {
		run     *fetch.Run // nil if the event does not belong to a run
		event   transfer.Event
		cleanup bool // the event is a result of cleanUp
	}
	effectDue struct{ effect transfer.Effect } // the delay of an After effect has elapsed
	readable  struct{}                         // clients can now read the download
)

// onEvent applies an event from a goroutine, unless its run was halted in the meantime.
func (t *transferActor) onEvent(ctx actor.Context, msg *eventReported) {
	if msg.run != nil && msg.run != t.run {
		return
	}
	if ev, ok := msg.event.(transfer.Consumed); ok && t.cfg.Readers.Position(t.ID) < ev.Offset {
		return // a new reader may need those bytes
	}
	raisePanic(msg.event)
	t.reportBusyHost(ctx, msg.event)
	_ = t.apply(ctx, msg.event)
	if _, opened := msg.event.(transfer.Opened); opened && t.reporting.nextTick != nil && t.reporting.nextTick.Stop() {
		t.reporting.nextTick.Reset(publishInterval)
	}
	if runs(msg.event) {
		t.reportProgress(ctx, true)
	}
	if _, stored := msg.event.(transfer.PartStored); stored {
		t.releaseSlotEarly(ctx)
		if t.state.Window() > 0 {
			t.publish(ctx) // the window would be full before the next tick wakes the reader
		}
	}
	if msg.cleanup {
		t.cleanedUp()
	}
}

// queue requests a slot. A transfer group member first requests a permit from its group.
func (t *transferActor) queue(ctx actor.Context, e transfer.Queue) {
	if t.state.Spec.Group != "" {
		ctx.Send(t.args.Reports, &PermitWanted{ID: t.ID, NotBefore: e.NotBefore, Started: hasRun(&t.state)})
		return
	}
	ctx.Send(t.cfg.Admission, &admission.Request{
		ID:        t.ID,
		ReplyTo:   t.args.Reports,
		Host:      string(t.state.Spec.HostKey()),
		Login:     t.state.Spec.Login(),
		Priority:  t.state.Spec.Priority,
		Rank:      request.Rank(t.state.Spec.Priority, t.state.Created),
		Started:   hasRun(&t.state),
		NotBefore: e.NotBefore,
		LongRetry: t.state.SharesProbes(),
	})
}

// workContext returns the context for the current run's requests. If the transfer is being rerun after a rejected
// login, the context allows the same credentials to be tried again.
func (t *transferActor) workContext() context.Context {
	priority := cmp.Compare(request.Offset(request.PriorityDefault), request.Offset(t.state.Spec.Priority))
	t.run.Job.Set(priority, t.state.Created)
	// The node remembers rejected logins and does not resend them, so override that for this transfer's earlier
	// rejection. A rejection from before this node started is not remembered. Overriding it would make a command that
	// is rerun immediately retry its own rejected login too.
	if refused := t.state.LoginRefused(); !refused.IsZero() && !refused.Before(t.cfg.Started) {
		// Allow an extra second, because the login attempt started slightly after the recorded time.
		return backend.Retried(t.run.Context(), refused.Add(time.Second))
	}
	return t.run.Context()
}

// runWork runs I/O in a goroutine, and applies the resulting event unless the run was halted.
func (t *transferActor) runWork(ctx actor.Context, work func(context.Context) transfer.Event) {
	run := t.run
	workContext := t.workContext()
	search := t.resultSearch()
	kept := t.keptCheck()
	run.Begin()
	t.Go(ctx, func(context.Context) any {
		defer run.Done()
		ev := work(workContext)
		ev = search.review(workContext, ev)
		ev = kept.review(workContext, ev)
		if run.Context().Err() != nil || ev == nil {
			return nil
		}
		return &eventReported{run: run, event: ev}
	})
}

func (t *transferActor) open(ctx actor.Context, e transfer.Open) {
	t.useLinks()
	run := t.run
	overlap := t.overlapCheck(e)
	req := RequestFor(&t.state, e.URL, e.Offset-overlap.size, content.UnknownSize)
	req.Whole = e.Whole
	if e.Offset > 0 {
		req.Size = t.state.Gen.Plan.Size
	}
	if e.Offset > 0 && !t.state.Spec.HasChecksum() { // with a checksum, the digest detects a changed source instead
		req.Validator = t.state.Gen.Validator
		req.WholeIfChanged = t.state.Gen.Adopted && t.state.Attempts == 1 // the link may work only once
	}
	body := t.storedBody()
	first := t.firstBytes()
	page := t.pageCheck(e.URL)
	source := t.share(ctx)
	check := t.writeCheck()
	checkEmpty := t.emptyInputCheck()
	recheck := t.recheck()
	maxTime := t.state.Spec.MaxTime
	t.runWork(ctx, func(c context.Context) transfer.Event {
		c = t.timeRun(c, run, maxTime)
		if ev := recheck(c); ev != nil {
			return ev
		}
		body.sendWith(c, &req)
		if ev := first.confirm(c, &req); ev != nil {
			return ev
		}
		resp, err := check.open(c, run, source, req)
		if ev := check.failed(); ev != nil {
			return ev
		}
		if err != nil {
			return body.failed(err)
		}
		if ev := overlap.consume(c, resp); ev != nil {
			_ = resp.Body.Close()
			return ev
		}
		if err := checkEmpty(c, resp.Size); err != nil {
			_ = resp.Body.Close()
			return storeFailed(err)
		}
		ev := page.judge(c, resp, transfer.Opened{
			Response:     resp.Redacted,
			Validator:    resp.Validator,
			Size:         resp.Size,
			Offset:       resp.Offset,
			Ranges:       resp.Ranges,
			Entire:       !resp.Stored && resp.Offset == 0 && resp.Length == resp.Size,
			Checksum:     resp.Checksum,
			ReportedSize: resp.ReportedSize,
			Metadata:     resp.Metadata(),
		})
		if !run.Keep(resp) {
			return nil
		}
		return ev
	})
}

// checkSource checks that the source is still the version that the stored bytes came from.
func (t *transferActor) checkSource(ctx actor.Context) {
	run := t.run
	source := t.cfg.Stores.Source(&t.state.Spec)
	req := RequestFor(&t.state, t.state.Server().URL(), 0, 0)
	if t.state.SourceScheme().TakesHTTPOptions() { // HTTP does not support an empty range
		req.Length = 1
	}
	req.Size = t.state.Gen.Plan.Size
	req.Validator = t.state.Gen.Validator
	t.runWork(ctx, func(c context.Context) transfer.Event {
		resp, err := run.Open(c, source, req)
		if err == nil {
			_ = resp.Body.Close() // the body is not needed
			return transfer.SourceChecked{}
		}
		return transfer.SourceChecked{Err: backend.AsError(err)}
	})
}

// RequestFor returns a request for length bytes starting at offset. The endpoint decides which of the user's headers
// are sent.
func RequestFor(s *transfer.State, url string, offset, length int64) backend.Request {
	return backend.Request{
		URL:               url,
		Method:            s.Spec.Method,
		Headers:           s.Spec.Server().Headers,
		Home:              s.Spec.Source.URL(),
		Network:           s.Spec.Server().Network,
		Body:              s.Spec.Body,
		Offset:            offset,
		Length:            length,
		Size:              content.UnknownSize,
		Unprotected:       s.Spec.SHA256 != "",
		Growing:           s.Spec.MayGrow(place.Of(url)),
		HasChecksum:       s.Spec.HasChecksum(),
		AcceptUnconfirmed: true,
		KeptEncoding:      s.Spec.KeptEncoding(),
		KnownSize:         s.Spec.KnownSize(),
	}
}

func (t *transferActor) checkDestination(ctx actor.Context) {
	if t.state.KeepsEqual() {
		t.runWork(ctx, t.newKeptCheck().beforeFetching)
		return
	}
	store := t.store()
	at := backend.At(t.state.Spec.Destination.URL())
	t.runWork(ctx, func(c context.Context) transfer.Event {
		switch _, err := store.Stat(c, at); {
		case err == nil:
			return transfer.DestinationExists{}
		case ends.IsFree(err):
			return transfer.DestinationFree{}
		default:
			return storeFailed(err)
		}
	})
}

func (t *transferActor) begin(ctx actor.Context, e transfer.Begin) {
	store := t.store()
	to := t.target()
	inherit := t.inheritance()
	opts := backend.BeginOptions{
		Token:       e.Token,
		Size:        e.Size,
		Retry:       e.Retry || t.stored.epoch > 1, // after a rollback, even the next token may have been used
		Since:       e.Since,
		Replace:     t.state.Spec.Replaces(),
		ReplaceETag: to.ReplaceETag,
		Header:      to.Header,
		NoCRC64:     t.state.Gen.ServerSide,
	}
	inherited := t.stored.epoch > 1
	mayHaveParts := !t.state.Phase.Terminal() && !t.state.Traits.InOrder
	claim := t.claimForBegin(e, t.run)
	do := t.runWork
	if t.state.Phase.Terminal() { // look up the upload only to remove it
		do = t.cleanUp
		store = t.cfg.Stores.ForRemoval(&t.state.Spec)
		inherit = inheritNothing
		opts.ReplaceETag = ""
	}
	do(ctx, func(c context.Context) transfer.Event {
		if err := inherit(c, &to); err != nil {
			return storeFailed(err)
		}
		if ev := claim(c); ev != nil {
			return ev
		}
		opts.Metadata = to.Metadata
		opts.Inherited = to.Inherited
		up, err := store.Begin(c, to.At, opts)
		if t.cfg.MayRollBack && !opts.Retry && storage.KindOf(err) == storage.ErrExists { // an owner lost in a rollback may have started it
			inherited = true
			opts.Retry = true
			up, err = store.Begin(c, to.At, opts)
		}
		mayHaveOldParts := inherited && mayHaveParts
		if err == nil && mayHaveOldParts {
			up, err = withoutParts(c, store, up, to.At, opts)
		}
		if err != nil {
			return writeFailed(&to, err)
		}
		return transfer.Begun{Upload: transfer.UploadRef{Name: up.Name, ID: up.ID}}
	})
}

// objectHeader returns the headers that the object is stored with.
func objectHeader(spec *request.Spec) http.Header {
	header := http.Header{}
	for _, h := range spec.ObjectHeaders {
		header.Set(h.Name, h.Value)
	}
	return header
}

func (t *transferActor) listParts(ctx actor.Context, e transfer.ListParts) {
	store := t.store()
	recorded := t.state.Gen.Ledger.Parts()
	t.runWork(ctx, func(c context.Context) transfer.Event {
		found, err := store.ListParts(c, backend.Upload(e.Upload))
		if errors.Is(err, backend.ErrNotPermitted) || errors.Is(err, storage.ErrUnsupported) {
			// The parts cannot be listed, so trust the record. The store validates them when the upload is completed.
			return transfer.PartsFound{Parts: recorded}
		}
		if err != nil {
			return storeFailed(err)
		}
		stored := make([]parts.Part, len(found))
		for i, p := range found {
			stored[i] = parts.Part(p)
		}
		return transfer.PartsFound{Parts: stored}
	})
}

func (t *transferActor) digest(ctx actor.Context, e transfer.Digest) {
	store := t.store()
	size := t.state.Gen.Plan.Size
	prefix := fetch.NewHasher(t.state.Digests(), &t.state.Gen)
	t.runWork(ctx, func(c context.Context) transfer.Event {
		if err := prefix.Extend(c, store, e.Upload, size); err != nil {
			return storeFailed(err)
		}
		return transfer.Digested{Sums: prefix.Sums()}
	})
}

func (t *transferActor) complete(ctx actor.Context, e transfer.Complete) {
	if t.state.Phase != transfer.PhaseCompleting {
		return
	}
	to := t.target()
	store, _ := to.Backend.(backend.PartWriter)
	to.Token = e.Token
	to.Size = e.Size
	to.Replace = e.Replace
	to.Check = e.Check
	to.NoCRC64 = t.state.Gen.ServerSide
	if to.NoCRC64 && e.Upload == (transfer.UploadRef{}) {
		t.copyFile(ctx, to)
		return
	}
	parts := make([]backend.Part, len(e.Parts))
	for i, p := range e.Parts {
		parts[i] = backend.Part(p)
		to.CRC64 = backend.CombineCRC64(to.CRC64, p.CRC64, p.Size)
	}
	mismatch := t.state.CompareCRC64(to.CRC64)
	held := t.buffer.file
	large := t.isLargePut()
	inherit := t.inheritance()
	newer := t.newerCheck()
	checkReplaced := t.replacedCheck()
	t.runWork(ctx, func(c context.Context) transfer.Event {
		if mismatch != nil {
			return transfer.StoreFailed{Err: mismatch}
		}
		if ev := checkReplaced(c); ev != nil {
			return ev
		}
		c, ev := newer.beforePublishing(c, &to)
		if ev != nil {
			return ev
		}
		if err := inherit(c, &to); err != nil {
			return storeFailed(err)
		}
		if e.Upload == (transfer.UploadRef{}) {
			return put(c, held, to, large)
		}
		info, err := store.Complete(c, backend.Upload(e.Upload), parts, to.CompleteOptions)
		if err != nil {
			return writeFailed(&to, err)
		}
		return published(info, to.CompleteOptions)
	})
}

// fetch starts downloading the content.
func (t *transferActor) fetch(ctx actor.Context) {
	if t.state.Gen.ServerSide {
		t.copyParts(ctx)
		return
	}
	t.run.Outflow.Reset(t.state.Done())
	if t.state.Gen.Upload == (transfer.UploadRef{}) {
		t.receive(ctx)
		return
	}
	run := t.run
	report := t.Reporter(ctx)
	state := &t.state
	gen := state.Gen
	req := RequestFor(state, state.Server().URL(), 0, content.UnknownSize)
	gen.Ledger = state.Gen.Ledger.Clone()
	t.io.hedged.UseMirrors(state.CombinedSources())
	cfg := fetch.Config{
		Gen: gen,
		Request: func(offset, length int64) backend.Request {
			part := req
			part.Offset = offset
			part.Length = length
			return part
		},
		Source:      t.io.source,
		Store:       t.store(),
		Connections: state.MaxConnections(),
		MayOpenOnce: state.SourceScheme().ReadsUnchecked(),
		MayExpire:   mayLoseAccess(&req),
		Hash:        state.HashesOnTheFly(),
		Digests:     state.Digests(),
		Report:      func(ev transfer.Event) { report(&eventReported{run: run, event: ev}) },
		StoreFailed: func(err error) transfer.Event { return storeFailed(err) },
		Received:    t.counter(t.cfg.Meter.Received),
		Refetched:   t.cfg.Meter.Refetched,
		Window:      t.followReader(ctx),
	}
	cfg.ManyRequests = !cfg.MayExpire && state.HashesInParallel()
	if state.Spec.Piped() {
		cfg.PartRetries = state.Spec.Retries
		cfg.PartRetryFor = state.Spec.RetryFor
	}
	if state.Spec.RandomAccess {
		cfg.Readers = t.cfg.Readers
		cfg.ID = t.ID
		cfg.Serving = func() { report(&readable{}) }
	}
	run.Begin()
	t.Go(ctx, func(context.Context) any {
		defer run.Done()
		fetch.Fetch(run, cfg)
		return nil
	})
}
