package api

import (
	"context"
	"errors"
	"net/http"
	"strconv"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/types/known/durationpb"

	"godwit/actors"
	"godwit/actors/record"
	"godwit/internal/caller"
	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/task"
)

func (s *service) CreateTransfer(ctx context.Context, req *connect.Request[pb.CreateTransferRequest]) (*connect.Response[pb.Transfer], error) {
	w, e := s.wanted(ctx, req.Msg.GetTransfer(), req.Header())
	if e != nil {
		return nil, e
	}
	if e := s.chooseName(ctx, w); e != nil {
		return nil, translate.WithField(e, "transfer.")
	}
	start := req.Msg.Start == nil || req.Msg.GetStart()
	view, err := s.create(ctx, w, start, req.Msg.GetReplace())
	if errors.As(err, &e) {
		err = translate.WithField(e, "transfer.")
	}
	if err != nil {
		return nil, err
	}
	return connect.NewResponse(w.show(view)), nil
}

// create is like createOrFind, and also adds an existing transfer to its completion group.
func (s *service) create(ctx context.Context, w *wanted, start, replace bool) (*record.View, error) {
	if w.queueIfUnavailable {
		ctx = caller.WithQueueing(ctx)
	}
	view, err := s.createOrFind(ctx, w, start, replace)
	if errcode.Has(err, errcode.IDConflict) && w.NameLater {
		// The existing transfer may have received its name during this call.
		if found, _ := s.reuseName(ctx, w); found {
			view, err = s.createOrFind(ctx, w, start, replace)
		}
	}
	if err != nil || !view.NotJoined || w.deferJoin {
		return view, err
	}
	// Version 0.8.0 of the CLI cannot defer the join, and cancels an unfinished transfer if its source changed.
	if w.HasDerivedID() && !view.State.Phase.Terminal() {
		return view, nil
	}
	return view, s.sets.AddMember(ctx, w.CompletionGroup, w.ID)
}

// createOrFind creates a transfer, or returns the existing transfer with the same id unless its result is missing or
// was modified.
func (s *service) createOrFind(ctx context.Context, w *wanted, start, replace bool) (view *record.View, err error) {
	if w.autoName && !w.ReplaceOtherURL {
		unlock := s.engine.LockName(w.Destination.Qualified())
		defer unlock()
		if err := s.checkName(ctx, w, replace); err != nil {
			return nil, err
		}
	}
	if replace {
		view, err = s.engine.Replace(ctx, w.Spec, start)
	} else {
		view, _, err = s.engine.Create(ctx, w.Spec, start)
	}
	// The CLI, which derives its ids, verifies the result more strictly and chooses the next id itself.
	if err != nil || view.State.Phase != transfer.PhaseCompleted || w.HasDerivedID() {
		return view, err
	}
	// The transfer finished after the first attempt of this call, whose response was lost. Report success even if a
	// consumer already removed the file.
	if view.State.Finished.After(w.firstSent) {
		return view, nil
	}
	// An application removes the files of the group members that it acknowledges, and resubmits the whole group at each
	// start, so skip the result check.
	if w.CompletionGroup != "" && w.OfApplication() && !view.State.Acknowledged.IsZero() {
		return view, nil
	}
	err = s.engine.CheckResult(ctx, w.Spec, view, w.readUntil)
	// A download may finish while its application is closed, and the user may then move the file. An error would stop
	// the application at each start, before it could acknowledge the transfer, so recreate the download. Members of a
	// completion group are kept, because the group already counted them.
	isSingleDownload := w.Direction != request.Upload && w.CompletionGroup == ""
	if errcode.Has(err, errcode.IDConflict) && w.OfApplication() && isSingleDownload {
		if _, err = s.engine.Command(ctx, w.ID, transfer.Purge{Named: true}, ""); err == nil {
			view, _, err = s.engine.Create(ctx, w.Spec, start)
		}
	}
	return view, err
}

// maxResultRead is how long a create call may spend reading earlier results. It is half of the Go client's default
// timeout.
const maxResultRead = 15 * time.Second

// retryAgeHeader carries the milliseconds since the client's first attempt of a call. retryAgeMargin is added to allow
// for the latency of the current attempt.
const (
	retryAgeHeader = "Godwit-Retry-Age"
	retryAgeMargin = 2 * time.Second
)

// firstSent returns when the first attempt of a call was sent.
func firstSent(header http.Header) time.Time {
	age, err := strconv.ParseUint(header.Get(retryAgeHeader), 10, 32)
	if err != nil {
		return time.Now()
	}
	return time.Now().Add(-time.Duration(age)*time.Millisecond - retryAgeMargin)
}

// wanted is a request to create one transfer.
type wanted struct {
	request.Spec
	// generated holds the secrets that the node generated because the request omitted them.
	generated TransferSecrets
	// brief allows a brief response message unless the transfer is finished.
	brief bool
	// deferJoin leaves it to the client to add an existing transfer to its completion group.
	deferJoin bool
	// queueIfUnavailable queues the transfer instead of failing the call if a bucket is unavailable.
	queueIfUnavailable bool
	// firstSent is when the client first sent the request.
	firstSent time.Time
	// readUntil is the deadline for reading an earlier result.
	readUntil time.Time
	// nameUntil is the deadline for getting a file name from the source.
	nameUntil time.Time
	// autoName is set if the file name comes from the source. folder is zero unless the node chooses the name.
	autoName bool
	folder   place.Place
}

// wanted validates a requested transfer and fills in its defaults.
func (s *service) wanted(ctx context.Context, t *pb.Transfer, header http.Header) (*wanted, *errcode.Error) {
	if e := s.resolveRemotes(ctx, t, "transfer."); e != nil {
		return nil, e
	}
	s.setDefaultRetryFor(t)
	w := &wanted{firstSent: firstSent(header), autoName: t.GetAutoName(), deferJoin: t.GetDeferJoin()}
	spec := &w.Spec
	e := translate.ReadSpec(spec, t)
	if e != nil {
		return nil, e
	}
	if spec.Notifications, e = s.names.ToNotifications(t.GetNotifications(), "transfer.notifications"); e != nil {
		return nil, e
	}
	spec.CreatedBy = caller.Name(ctx)
	spec.CreatedByUser = caller.User(ctx)
	if s.traces {
		spec.Traceparent = actors.NormalizeTraceparent(header.Get("Traceparent"))
	}
	if spec.ID == "" {
		spec.ID = s.engine.NewID(ctx)
	}
	if spec.Stream {
		url, e := s.streams.NewSpoolURL(ctx)
		if e != nil {
			return nil, e
		}
		spec.Source.Place = place.Of(url)
	}
	w.readUntil = time.Now().Add(maxResultRead)
	w.nameUntil = time.Now().Add(maxNameWait)
	w.nameAfterSource(spec)
	id := caller.Qualify(ctx, spec.ID)
	if spec.Resolver.URL != "" && spec.Resolver.Secret == "" {
		w.generated.Resolver = s.secrets.generate("resolver of transfer "+id, func() string { return s.secrets.ofTransfer(ctx, id).Resolver })
		spec.Resolver.Secret = w.generated.Resolver
	}
	if spec.Webhook, w.generated.Webhook, e = s.receiver(ctx, id, t.GetWebhook()); e != nil {
		return nil, translate.WithField(e, "transfer.")
	}
	if e = request.NormalizeInPlace(spec); e != nil {
		return nil, translate.WithField(e, "transfer.")
	}
	spec.NameLater = t.GetNameLater() && spec.CanNameLater()
	w.queueIfUnavailable = queuesIfUnavailable(t)
	w.Spec = spec.In(caller.Namespace(ctx))
	return w, nil
}

// queuesIfUnavailable returns the queue_if_unavailable field or its default. The default is false for derived IDs,
// because they come from the CLI, which retries the call itself.
func queuesIfUnavailable(t *pb.Transfer) bool {
	if t.QueueIfUnavailable != nil {
		return t.GetQueueIfUnavailable()
	}
	return t.GetRetries() > 0 && !request.IsDerivedID(t.GetId())
}

// setDefaultRetryFor applies the node's default retry duration to a transfer or template that has no retry settings.
func (s *service) setDefaultRetryFor(t *pb.Transfer) {
	if s.retryFor > 0 && t != nil && t.Retries == nil && t.GetRetryFor() == nil {
		t.RetryFor = durationpb.New(s.retryFor)
	}
}

// receiver validates the webhook of a transfer, which may be nil. It generates a missing secret.
func (s *service) receiver(ctx context.Context, id string, m *pb.Webhook) (_ *request.Receiver, generated string, _ *errcode.Error) {
	if m == nil {
		return nil, "", nil
	}
	hook, e := translate.ToHook(m, "webhook")
	if e != nil {
		return nil, "", e
	}
	if hook.Secret == "" {
		generated = s.secrets.generate("webhook of transfer "+id, func() string { return s.secrets.ofTransfer(ctx, id).Webhook })
		hook.Secret = generated
	}
	hook, e = task.Normalize(hook)
	return hook.Receiver(), generated, e
}

// show returns the message for the created transfer. A generated secret is included in this
// response only.
func (w *wanted) show(view *record.View) *pb.Transfer {
	toMessage := translate.ToMessage
	if w.brief && !view.State.Phase.Terminal() {
		toMessage = translate.ToBriefMessage
	}
	t := toMessage(view)
	if w.deferJoin && view.NotJoined {
		t.DeferJoin = new(true)
	}
	if w.mayBeStale(&view.State) {
		t.SourceNotAsked = new(true)
	}
	if t.Resolver != nil {
		t.Resolver.Secret = w.generated.Resolver
	}
	if t.Webhook != nil {
		t.Webhook.Secret = w.generated.Webhook
	}
	return t
}

// mayBeStale reports whether t is the result of an earlier request, so that its source may have changed since.
func (w *wanted) mayBeStale(t *transfer.State) bool {
	if t.Phase != transfer.PhaseCompleted || w.HasChecksum() || w.RemoveSource {
		return false
	}
	return !t.Finished.After(w.firstSent) || t.Remembered() == nil
}
