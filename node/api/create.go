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
	// A command of 0.8.0 cannot defer the join, and cancels an unfinished transfer if its source has changed.
	if w.HasDerivedID() && !view.State.Phase.Terminal() {
		return view, nil
	}
	return view, s.sets.AddMember(ctx, w.CompletionGroup, w.ID)
}

// createOrFind creates a transfer, or returns the one with its id unless the result of that one is gone or has changed.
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
	// A command that derives an id requires stronger proof, and chooses the next id itself.
	if err != nil || view.State.Phase != transfer.PhaseCompleted || w.HasDerivedID() {
		return view, err
	}
	// A consumer may take a small file before a call whose response was lost is repeated. That call has succeeded.
	if view.State.Finished.After(w.firstSent) {
		return view, nil
	}
	// A program takes the files of the members that it acknowledges, and repeats its whole group at each start.
	if w.CompletionGroup != "" && w.OfApplication() && !view.State.Acknowledged.IsZero() {
		return view, nil
	}
	err = s.engine.CheckResult(ctx, w.Spec, view, w.readUntil)
	// A download ends while its application is closed, and the user takes the file. A refusal would stop that application
	// at each start, before it could acknowledge the transfer. A member stays, because its group has counted it.
	isSingleDownload := w.Direction != request.Upload && w.CompletionGroup == ""
	if errcode.Has(err, errcode.IDConflict) && w.OfApplication() && isSingleDownload {
		if _, err = s.engine.Command(ctx, w.ID, transfer.Purge{Named: true}, ""); err == nil {
			view, _, err = s.engine.Create(ctx, w.Spec, start)
		}
	}
	return view, err
}

// maxResultRead is how long a create call reads earlier results. It is half of the Go client's default timeout.
const maxResultRead = 15 * time.Second

// retryAgeHeader has the milliseconds since a client began the first attempt of a call. retryAgeMargin is added
// for the time that the last attempt has spent on its way.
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

// wanted is a transfer that is to be created.
type wanted struct {
	request.Spec
	// generated has the secrets that the request has left to the node.
	generated TransferSecrets
	// brief allows a brief message unless the transfer has ended.
	brief bool
	// deferJoin means that the client adds an existing transfer to its completion group.
	deferJoin bool
	// queueIfUnavailable means that an unavailable bucket does not fail the call.
	queueIfUnavailable bool
	// firstSent is when the client first sent the request.
	firstSent time.Time
	// readUntil is when the call stops reading an earlier result.
	readUntil time.Time
	// nameUntil is when the call stops waiting for a file name from the source.
	nameUntil time.Time
	// autoName means that the name of the file comes from its source. folder is zero unless the node chooses that name.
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

// queuesIfUnavailable returns the field queue_if_unavailable, or its default. A derived ID comes from a command, which
// repeats the call itself.
func queuesIfUnavailable(t *pb.Transfer) bool {
	if t.QueueIfUnavailable != nil {
		return t.GetQueueIfUnavailable()
	}
	return t.GetRetries() > 0 && !request.IsDerivedID(t.GetId())
}

// setDefaultRetryFor gives the node's patience to a transfer or template that does not say how long to try.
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

// mayBeStale reports whether t has the result of an earlier request, whose source may have changed since.
func (w *wanted) mayBeStale(t *transfer.State) bool {
	if t.Phase != transfer.PhaseCompleted || w.HasChecksum() || w.RemoveSource {
		return false
	}
	return !t.Finished.After(w.firstSent) || t.Remembered() == nil
}
