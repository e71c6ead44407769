package api

import (
	"cmp"
	"context"
	"sync"
	"time"

	"godwit/actors"
	"godwit/actors/record"
	"godwit/node/api/auth"
	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/current"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// submitTimeout limits each attempt to create a transfer. The call as a whole has no deadline, because it may have to read
// a large file.
const submitTimeout = 2 * maxResultRead

var outcomes = map[current.Action]pb.EnsureTransferResponse_Outcome{
	current.Create: pb.EnsureTransferResponse_CREATED,
	current.Join:   pb.EnsureTransferResponse_JOINED,
	current.Resume: pb.EnsureTransferResponse_RESUMED,
	current.Keep:   pb.EnsureTransferResponse_CURRENT,
}

func (s *service) EnsureTransfer(ctx context.Context, req *pb.EnsureTransferRequest) (*pb.EnsureTransferResponse, error) {
	deriveID(req.GetTransfer())
	w, e := s.wanted(ctx, req.GetTransfer())
	if e != nil {
		return nil, e
	}
	if e := s.chooseName(ctx, w); e != nil {
		return nil, transferField(e)
	}
	call, err := s.newEnsureCall(ctx, req.GetOptions(), w)
	if err != nil {
		return nil, err
	}
	return call.ensure(ctx, w)
}

func (s *service) EnsureTransfers(ctx context.Context, req *pb.EnsureTransfersRequest) (*pb.EnsureTransfersResponse, error) {
	for _, t := range req.GetTransfers() {
		deriveID(t)
	}
	all, refusals, err := s.allWanted(ctx, req.GetTransfers(), req.GetBrief())
	if err != nil {
		return nil, err
	}
	call, err := s.newEnsureCall(ctx, req.GetOptions(), all...)
	if err != nil {
		return nil, err
	}
	results := make([]*pb.EnsureTransferResponse, len(all))
	err = s.forEachWanted(auth.WithSharedLookups(ctx), all, refusals, func(ctx context.Context, i int) (err error) {
		if call.ensurer.IsNewDestination(&all[i].Spec) {
			all[i].autoName = false // no other URL has that name
		}
		results[i], err = call.ensure(ctx, all[i])
		return err
	})
	for i, e := range refusals {
		if e != nil {
			results[i] = &pb.EnsureTransferResponse{Error: e}
		}
	}
	return &pb.EnsureTransfersResponse{Results: results}, err
}

// ensureCall serves the transfers of one call.
type ensureCall struct {
	*service
	ensurer *actors.Ensurer
	start   bool
}

// newEnsureCall prepares a call. It ignores nil transfers.
func (s *service) newEnsureCall(ctx context.Context, m *pb.EnsureOptions, all ...*wanted) (*ensureCall, error) {
	inBackground := sync.OnceValue(s.BackgroundTransfers)
	options := actors.EnsureOptions{
		Start:        m == nil || m.Start == nil || m.GetStart(),
		Detached:     m.GetDetached(),
		IfNewer:      m.GetIfNewer(),
		Continue:     m.GetContinueFile(),
		InBackground: func(id string) bool { return inBackground()[id] },
	}
	if header := requestHeader(ctx); header.Get(retryAgeHeader) != "" {
		options.FirstSent = firstSent(header)
	}
	var specs []*request.Spec
	for _, w := range all {
		if w == nil {
			continue
		}
		if options.IfNewer && w.ifExists == current.Update {
			w.IfExists = request.IfExistsOverwrite
			w.ifExists = current.Overwrite
		}
		specs = append(specs, &w.Spec)
	}
	ensurer, err := s.Engine.NewEnsurer(ctx, specs, options)
	return &ensureCall{service: s, ensurer: ensurer, start: options.Start}, err
}

// deriveID gives a transfer without an ID the one that a command would give it. Content from the client has no address to
// derive it from. Invalid URLs are reported later.
func deriveID(t *pb.Transfer) {
	if t.GetId() != "" || t.GetSource().GetUrl() == "" || t.GetUpload().GetSpooled() {
		return
	}
	identity := func(e *pb.Endpoint) string {
		url := e.GetUrl()
		if canonical, invalid := place.ParseSource(url, ""); invalid == nil {
			url = canonical.URL()
		}
		return url + translate.ToAccount(e).Identity()
	}
	t.Id = request.DeriveID(identity(t.GetSource()), identity(t.GetDestination())+t.GetUpload().GetName())
}

// ifExistsOf returns what a request may do with an existing file.
func ifExistsOf(t *pb.Transfer) current.IfExists {
	switch policy := t.GetIfExists(); {
	case policy == pb.ExistsPolicy_OVERWRITE:
		return current.Overwrite
	case policy == pb.ExistsPolicy_SKIP:
		return current.Skip
	case t.GetKeepIdentical():
		return current.KeepIdentical
	case policy == pb.ExistsPolicy_FAIL:
		return current.Fail
	}
	return current.Update
}

// ensure makes one destination current, and adds the transfer that does so to the completion group.
func (c *ensureCall) ensure(ctx context.Context, w *wanted) (*pb.EnsureTransferResponse, error) {
	to := &submitter{ensureCall: c, wanted: *w}
	to.deferJoin = true // an earlier transfer joins only if it is chosen, because one that was canceled would fail the group
	done, err := c.ensurer.Ensure(ctx, &w.Spec, w.ifExists, to)
	if errcode.Has(err, errcode.DestExists) && w.autoName { // the user cannot know that another URL has that name
		err = cmp.Or(c.Engine.CheckName(ctx, w.Spec), err)
	}
	if err != nil {
		return nil, transferField(backend.AsError(err))
	}
	if done.View.NotJoined {
		if err := c.Sets.AddMember(ctx, w.CompletionGroup, done.View.State.Spec.ID); err != nil {
			return nil, err
		}
	}
	out := &pb.EnsureTransferResponse{Outcome: outcomes[done.Action], SourceUnchanged: done.SourceAsked, Restarted: done.Restarted}
	switch {
	case done.Action != current.Keep:
		to.deferJoin = false
		out.Transfer = to.show(done.View)
	case w.brief && !w.WantSHA256:
		out.Transfer = translate.ToBriefMessage(done.View)
	default:
		out.Transfer = translate.ToMessage(done.View)
	}
	if done.Canceled != nil {
		out.Canceled = translate.ToMessage(done.Canceled)
	}
	return out, nil
}

// submitter acts on behalf of the caller of one request.
type submitter struct {
	*ensureCall
	// wanted has the spec that was submitted last.
	wanted
}

// Submit implements [actors.Submitter].
func (s *submitter) Submit(ctx context.Context, spec *request.Spec, replace bool) (*record.View, error) {
	ctx, cancel := context.WithTimeout(ctx, submitTimeout)
	defer cancel()
	s.Spec = *spec
	s.readUntil = time.Now().Add(maxResultRead)
	s.generateSecrets(ctx, &s.wanted)
	view, err := s.create(ctx, &s.wanted, s.start, replace)
	// The URLs of one file may differ in a session ID. In a list, though, one entry could overwrite the file of another.
	mayReplace := s.ifExists == current.Overwrite && !s.Listed
	if errcode.Has(err, errcode.NameCollision) && mayReplace {
		s.ReplaceOtherURL = true
		return s.create(ctx, &s.wanted, s.start, replace)
	}
	return view, err
}

// Command implements [actors.Submitter].
func (s *submitter) Command(ctx context.Context, id string, ev transfer.Event) (*record.View, error) {
	return s.Engine.Command(ctx, id, ev, "")
}

// Cancel implements [actors.Submitter].
func (s *submitter) Cancel(ctx context.Context, id, reason string) (*record.View, error) {
	ev, err := cancelFor(ctx, reason)
	if err != nil {
		return nil, err
	}
	return s.Command(ctx, id, ev)
}
