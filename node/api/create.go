package api

import (
	"context"
	"strconv"
	"time"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/types/known/durationpb"

	"godwit/actors"
	"godwit/actors/record"
	"godwit/internal/caller"
	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer"
	"godwit/transfer/current"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/task"
)

func (s *service) CreateTransfer(ctx context.Context, req *pb.CreateTransferRequest) (*pb.Transfer, error) {
	w, e := s.wanted(ctx, req.GetTransfer())
	if e != nil {
		return nil, e
	}
	if e := s.chooseName(ctx, w); e != nil {
		return nil, transferField(e)
	}
	start := req.Start == nil || req.GetStart()
	view, err := s.create(ctx, w, start, req.GetReplace())
	if err != nil {
		return nil, inRequest(err, transferField)
	}
	return w.show(view), nil
}

// create is like createOrFind, and also adds an existing transfer to its completion group.
func (s *service) create(ctx context.Context, w *wanted, start, replace bool) (*record.View, error) {
	if w.queueIfUnavailable {
		ctx = caller.WithQueueing(ctx)
	}
	view, err := s.createOrFind(ctx, w, start, replace)
	if errcode.Has(err, errcode.IDConflict) && w.NameLater {
		// The existing transfer may have been assigned its file name since we last checked, so retry with that name.
		if found, _ := s.reuseName(ctx, w); found {
			view, err = s.createOrFind(ctx, w, start, replace)
		}
	}
	if err != nil || !view.NotJoined || w.deferJoin {
		return view, err
	}
	return view, s.Sets.AddMember(ctx, w.CompletionGroup, w.ID)
}

// createOrFind creates a transfer, or returns the existing transfer with the same id unless its result is missing or
// was modified.
func (s *service) createOrFind(ctx context.Context, w *wanted, start, replace bool) (view *record.View, err error) {
	if w.autoName && !w.ReplaceOtherURL {
		unlock := s.Engine.LockName(w.Destination.Qualified())
		defer unlock()
		if err := s.checkName(ctx, w, replace); err != nil {
			return nil, err
		}
	}
	if replace {
		view, err = s.Engine.Replace(ctx, w.Spec, start)
	} else {
		view, _, err = s.Engine.Create(ctx, w.Spec, start)
	}
	// A request with a derived ID gets another transfer if necessary; see [service.EnsureTransfer].
	if err != nil || view.State.Phase != transfer.PhaseCompleted || w.HasDerivedID() {
		return view, err
	}
	// The transfer finished after the client first sent this request, so this is a retry after a lost response. Report
	// success even if the file has since been removed.
	if view.State.Finished.After(w.firstSent) {
		return view, nil
	}
	// Do not check that the file of an acknowledged group member still exists. An application may have deleted the file
	// after using it, and still resubmit the whole group each time it starts.
	if w.CompletionGroup != "" && w.OfApplication() && !view.State.Acknowledged.IsZero() {
		return view, nil
	}
	err = s.Engine.CheckResult(ctx, w.Spec, view, w.readUntil)
	// If an application's download completed but its file is gone or changed, download it again. The user may have
	// moved the file while the application was closed, and an error would stop the application on every start, before
	// it could acknowledge the transfer. Members of a completion group are not recreated, because the group has already
	// counted them.
	isSingleDownload := w.Direction != request.Upload && w.CompletionGroup == ""
	mayPurge := w.OfApplication() && isSingleDownload
	if errcode.Has(err, errcode.IDConflict) && mayPurge {
		if _, err = s.Engine.Command(ctx, w.ID, transfer.Purge{Named: true}, ""); err == nil {
			view, _, err = s.Engine.Create(ctx, w.Spec, start)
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
func firstSent(header *connect.Header) time.Time {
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
	// ifExists is the policy for an existing file if the request is to make its destination current.
	ifExists current.IfExists
	// brief permits an abbreviated response if the transfer has not finished.
	brief bool
	// deferJoin leaves it to the client to add an existing transfer to its completion group.
	deferJoin bool
	// queueIfUnavailable queues the transfer instead of failing the call if a bucket is unavailable.
	queueIfUnavailable bool
	// firstSent is when the client first sent the request.
	firstSent time.Time
	// readUntil is the deadline for verifying the result of an existing transfer with the same ID.
	readUntil time.Time
	// nameUntil is the deadline for getting a file name from the source.
	nameUntil time.Time
	// autoName is set if the file name is taken from the source. folder is the destination folder if the node chooses
	// the file name, and zero otherwise.
	autoName bool
	folder   place.Place
}

// wanted validates a requested transfer and fills in its defaults.
func (s *service) wanted(ctx context.Context, t *pb.Transfer) (*wanted, *errcode.Error) {
	if e := s.resolveRemotes(ctx, t, "transfer."); e != nil {
		return nil, e
	}
	s.setDefaultRetryFor(t)
	header := requestHeader(ctx)
	w := &wanted{firstSent: firstSent(header), autoName: t.GetAutoName(), deferJoin: t.GetDeferJoin(), ifExists: ifExistsOf(t)}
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
	if s.Traces {
		spec.Traceparent = actors.NormalizeTraceparent(header.Get("Traceparent"))
	}
	if spec.ID == "" {
		spec.ID = s.Engine.NewID(ctx)
	}
	if spec.Stream {
		url, e := s.Streams.NewSpoolURL(ctx)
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
		w.generated.Resolver = s.secrets.ofResolver(ctx, id)
		spec.Resolver.Secret = w.generated.Resolver
	}
	if spec.Webhook, w.generated.Webhook, e = s.receiver(ctx, id, t.GetWebhook()); e != nil {
		return nil, transferField(e)
	}
	if e = request.NormalizeInPlace(spec); e != nil {
		return nil, transferField(e)
	}
	spec.NameLater = t.GetNameLater() && spec.CanNameLater()
	w.queueIfUnavailable = queuesIfUnavailable(t)
	w.Spec = spec.In(caller.Namespace(ctx))
	return w, nil
}

// queuesIfUnavailable returns the queue_if_unavailable field or its default.
func queuesIfUnavailable(t *pb.Transfer) bool {
	if t.QueueIfUnavailable != nil {
		return t.GetQueueIfUnavailable()
	}
	return t.GetRetries() > 0
}

// setDefaultRetryFor applies the node's default retry duration to a transfer or template that has no retry settings.
func (s *service) setDefaultRetryFor(t *pb.Transfer) {
	if s.RetryFor > 0 && t != nil && t.Retries == nil && t.GetRetryFor() == nil {
		t.RetryFor = durationpb.New(s.RetryFor)
	}
}

// receiver validates and converts the webhook m of a transfer. m may be nil. If the webhook has no secret, receiver
// generates one and also returns it as generated.
func (s *service) receiver(ctx context.Context, id string, m *pb.Webhook) (_ *request.Receiver, generated string, _ *errcode.Error) {
	if m == nil {
		return nil, "", nil
	}
	hook, e := translate.ToHook(m, "webhook")
	if e != nil {
		return nil, "", e
	}
	if hook.Secret == "" {
		generated = s.secrets.ofWebhook(ctx, id)
		hook.Secret = generated
	}
	hook, e = task.Normalize(hook)
	return hook.Receiver(), generated, e
}

// generateSecrets replaces the generated secrets of w with those for its current ID.
func (s *service) generateSecrets(ctx context.Context, w *wanted) {
	if w.generated.Resolver != "" {
		w.generated.Resolver = s.secrets.ofResolver(ctx, w.ID)
		w.Resolver.Secret = w.generated.Resolver
	}
	if w.generated.Webhook != "" {
		w.generated.Webhook = s.secrets.ofWebhook(ctx, w.ID)
		w.Webhook = new(*w.Webhook)
		w.Webhook.Secret = w.generated.Webhook
	}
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
	if t.Resolver != nil {
		t.Resolver.Secret = w.generated.Resolver
	}
	if t.Webhook != nil {
		t.Webhook.Secret = w.generated.Webhook
	}
	return t
}
