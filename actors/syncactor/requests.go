package syncactor

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/actors/internal/copying/ends"
	"godwit/actors/internal/requests/access"
	"godwit/actors/record"
	"godwit/internal/caller"
	"godwit/internal/retry"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage/backend"
	"godwit/syncs"
	"godwit/syncs/pages"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// Requests sends requests to syncs on any node. It is safe for concurrent use. The states that it returns contain
// secrets, and its errors are *errcode.Error.
type Requests struct {
	*Endings
	Explainer
	Router  entity.Requester
	Lister  entity.Lister
	Access  access.Namespaces
	Sealer  record.Sealer
	Stores  ends.Stores
	Pages   pages.Objects
	Records *record.Store
	// Namespaces is nil if there is only the default namespace.
	Namespaces namespace.Directory
	// OnDemand is set if the node runs only while commands use it.
	OnDemand bool
}

// Explainer determines what is slowing down a run.
type Explainer interface {
	// SyncLimits returns the quotas and limits that are delaying a sync's files.
	SyncLimits(ctx context.Context, name string) []string
}

// Create creates a sync from a normalized spec. If a sync with that name exists, it must have the same settings, unless
// replace is set. If run is set, Create also requests a run, as [Requests.Run] does. With replace and spec.DryRun it
// starts a [syncs.Preview] and stores no settings; see CreateSyncRequest for the exceptions.
func (s *Requests) Create(ctx context.Context, spec *plan.Spec, replace, run bool) (*syncs.State, error) {
	return s.create(ctx, spec, &recordpb.SyncCall{Replace: replace, Run: run})
}

// updateAttempts is the maximum number of attempts that Update makes in the face of concurrent changes.
const updateAttempts = 5

// Update replaces a sync's settings with the result of change, which must be normalized. change is called again if
// another request modified the settings concurrently.
func (s *Requests) Update(ctx context.Context, name string, change func(*plan.Spec) (*plan.Spec, error)) (*syncs.State, error) {
	for attempt := 1; ; attempt++ {
		old, err := s.getWhole(ctx, name)
		if err != nil {
			return nil, err
		}
		if old.Draft {
			return nil, syncs.NotFound(name)
		}
		if err := s.readList(ctx, &old.State); err != nil {
			return nil, err
		}
		spec, err := change(&old.Spec)
		if err != nil {
			return nil, err
		}
		state, err := s.create(ctx, spec, &recordpb.SyncCall{Replace: true, BasedOn: old.Sealed.Version()})
		if !errcode.Has(err, errcode.Stale) || attempt == updateAttempts {
			return state, err
		}
	}
}

// create validates spec, adds it to call, and sends the request to the sync's owner.
func (s *Requests) create(ctx context.Context, spec *plan.Spec, call *recordpb.SyncCall) (*syncs.State, error) {
	own := *spec
	if err := s.check(ctx, spec); err != nil {
		return nil, err
	}
	if len(call.GetBasedOn()) == 0 { // an update keeps the servers, regardless of the caller's environment
		own.Template.Site = s.Stores.For(ctx).SiteOf(&own.Template)
	}
	found := findDisks(s.Stores, &own)
	own.Template.SourceMount = cmp.Or(own.Template.SourceMount, found.Source.MountPoint)
	own.Template.DestinationMount = cmp.Or(own.Template.DestinationMount, found.Destination.MountPoint)
	if err := s.checkSourceDisk(ctx, &own, call.GetRun()); err != nil {
		return nil, err
	}
	if call.GetRun() {
		call.Disks = record.EncodeDisks(found)
	}
	sealed, err := record.SealSync(own.WithoutLongList(), syncAt(own.Name).Key(), s.Sealer)
	if err != nil {
		return nil, backend.AsError(err)
	}
	located := own
	located.Template.SetDisks(found)
	takeover, err := s.takeover(ctx, &located, call.GetReplace())
	if err != nil {
		return nil, err
	}
	call.Sealed = sealed
	call.Takeover = record.EncodeSourceChange(takeover)
	request := s.createRequest(&own, call)
	state, err := s.send(ctx, request, call)
	if syncAt(own.Name).Unreadable(err) && s.restoreList(ctx, &own) {
		return s.send(ctx, request, call)
	}
	return state, err
}

// check returns an error if the access rules do not allow spec.
func (s *Requests) check(ctx context.Context, spec *plan.Spec) error {
	rules := s.Access.Of(spec.Name)
	file, err := spec.File("x", &plan.Entry{Path: "x"})
	if err != nil {
		return err
	}
	if err := rules.Check(ctx, &file); err != nil {
		return cmp.Or(rules.Check(ctx, &spec.Template), err) // report the folder, not the sample file
	}
	if err := rules.CheckTask(spec.Task); err != nil {
		return err
	}
	for _, folder := range []string{spec.BackupDir, spec.ArchiveDir} {
		if folder == "" {
			continue
		}
		if err := rules.CheckURL(folder); err != nil {
			return err
		}
	}
	return nil
}

func syncAt(name string) record.Address { return record.Address{Kind: record.KindSync, ID: name} }

func (s *Requests) call(ctx context.Context, name, op string, call *recordpb.SyncCall) (*syncs.State, error) {
	return s.send(ctx, message.EntityRequest{At: syncAt(name), Op: op}, call)
}

func (s *Requests) send(ctx context.Context, request message.EntityRequest, call *recordpb.SyncCall) (*syncs.State, error) {
	call.Caller = caller.Name(ctx)
	call.CallerUser = caller.User(ctx)
	byUser := !call.GetFollowed() && !call.GetKeepOrder()
	if s.OnDemand && byUser {
		s.interruptIfLapsed(ctx, &request)
		request.NeedsOwnMounts = call.GetRun() || request.Op == message.OpRun
	}
	res := &recordpb.Sync{}
	err := entity.AskWith(ctx, s.Router, request, call, res)
	for errors.Is(err, record.ErrOtherMounts) && ctx.Err() == nil {
		err = entity.AskWith(ctx, s.Router, request, call, res)
	}
	if err != nil || res.GetId() == "" {
		return nil, err
	}
	return s.decode(request.At.ID, res)
}

// interruptIfLapsed stops a run that waits for new credentials in another command, so that a request to run the sync
// continues it in this one. The keys in the other command's environment cannot be renewed.
func (s *Requests) interruptIfLapsed(ctx context.Context, request *message.EntityRequest) {
	if !slices.Contains([]string{message.OpCreate, message.OpRun, message.OpResume}, request.Op) {
		return
	}
	if state, err := s.Get(ctx, request.At.ID); err != nil || !state.Outage.Err.AwaitsLogin() {
		return
	}
	_, _ = s.ask(ctx, request.At.ID, message.OpInterrupt) // on error, the run stays where it is
	for range releasePolls {
		rec, err := s.Records.ReadEntity(ctx, request.At)
		if err != nil || rec.Envelope.GetOwner().GetReleased() || retry.Sleep(ctx, releasePoll) != nil {
			return
		}
	}
}

// A request checks up to releasePolls times whether an interrupted sync has come to rest.
const (
	releasePoll  = 10 * time.Millisecond
	releasePolls = 200
)

func (s *Requests) decode(name string, res *recordpb.Sync) (*syncs.State, error) {
	state, err := record.DecodeSync(res, s.Sealer)
	if err != nil {
		return nil, record.Quarantined(syncAt(name), err)
	}
	return state, nil
}

func (s *Requests) ask(ctx context.Context, name, op string) (*syncs.State, error) {
	return s.call(ctx, name, op, &recordpb.SyncCall{})
}

// Get returns the current state of a sync.
func (s *Requests) Get(ctx context.Context, name string) (*syncs.State, error) {
	return s.ask(ctx, name, message.OpGet)
}

// getWhole is like Get, but also returns the sync's encrypted settings and some of the internal state of its current
// run.
func (s *Requests) getWhole(ctx context.Context, name string) (*syncs.Sync, error) {
	res := &recordpb.Sync{}
	if err := entity.Ask(ctx, s.Router, syncAt(name), message.OpGet, &recordpb.SyncCall{}, res); err != nil {
		return nil, err
	}
	state, err := s.decode(name, res)
	if err != nil {
		return nil, err
	}
	return &syncs.Sync{State: *state, Work: record.DecodeSyncWork(res.GetWork()), Sealed: syncs.Sealed{Sync: res.GetSealed()}}, nil
}

// getOrRead is like Get, but falls back to the stored state if this node cannot contact the sync's owner, as when
// commands and a service share a data folder. listed is as in [message.EntityRequest].
func (s *Requests) getOrRead(ctx context.Context, name string, listed bool) (*syncs.State, error) {
	state, err := s.send(ctx, message.EntityRequest{At: syncAt(name), Op: message.OpGet, Listed: listed}, &recordpb.SyncCall{})
	if !errcode.Has(err, errcode.NotOwner) {
		return state, err
	}
	return s.read(ctx, name)
}

// read returns a sync's stored state.
func (s *Requests) read(ctx context.Context, name string) (*syncs.State, error) {
	rec, failure := s.Records.ReadEntity(ctx, syncAt(name))
	if failure != nil {
		return nil, failure
	}
	if rec.Body == nil {
		return nil, errcode.Errorf(errcode.SyncNotFound, "sync %s was removed", namespace.Plain(name))
	}
	recorded := &recordpb.Sync{}
	if err := proto.Unmarshal(rec.Body, recorded); err != nil {
		return nil, record.Quarantined(syncAt(name), err)
	}
	return s.decode(name, recorded)
}

// List returns up to limit syncs in ctx's namespace, starting after the given name, and reports whether there are more.
// Drafts are included. A quarantined sync has only its name and a failed run that holds the reason.
func (s *Requests) List(ctx context.Context, after string, limit int) ([]*syncs.State, bool, error) {
	q := entity.Query{Kind: record.KindSync, After: after, Limit: limit}
	get := func(ctx context.Context, name string) (*syncs.State, error) { return s.getOrRead(ctx, name, true) }
	return entity.Page(ctx, s.Lister, q, errcode.SyncNotFound, get, func(name string, why *errcode.Error) *syncs.State {
		return &syncs.State{Spec: plan.Spec{Name: name}, Runs: []syncs.Run{{Status: syncs.StatusFailed, Err: why}}}
	})
}

// Run requests a run that lists the source at some point after this call; see [syncs.State.Requested]. An unfinished
// run is resumed and completed first. A dry run is a [syncs.Preview], and changes nothing else. If files are given, the
// run covers only those paths.
func (s *Requests) Run(ctx context.Context, name string, dryRun bool, files ...string) (*syncs.State, error) {
	call := &recordpb.SyncCall{DryRun: dryRun, Files: files}
	if !dryRun && len(files) == 0 {
		state, err := s.Get(ctx, name)
		if err != nil {
			return nil, err
		}
		call.Disks = record.EncodeDisks(findDisks(s.Stores, &state.Spec))
	}
	return s.call(ctx, name, message.OpRun, call)
}

// Repeat is like [Requests.Run], but for an automatic run that no user requested; see [syncs.RequestRun].
func (s *Requests) Repeat(ctx context.Context, name string) (*syncs.State, error) {
	return s.call(ctx, name, message.OpRun, &recordpb.SyncCall{KeepOrder: true})
}

// Continue is like [Requests.Resume], but for a caller that was watching the run; see [syncs.Resume].
func (s *Requests) Continue(ctx context.Context, name string) (*syncs.State, error) {
	return s.call(ctx, name, message.OpResume, &recordpb.SyncCall{Followed: true})
}

// Pause stops the active run and the schedule until Resume is called.
func (s *Requests) Pause(ctx context.Context, name string) (*syncs.State, error) {
	return s.ask(ctx, name, message.OpPause)
}

// Resume resumes a paused sync. If a run was in progress, another run starts after it finishes.
func (s *Requests) Resume(ctx context.Context, name string) (*syncs.State, error) {
	return s.ask(ctx, name, message.OpResume)
}

// Cancel cancels the active run and any queued run.
func (s *Requests) Cancel(ctx context.Context, name string) (*syncs.State, error) {
	return s.ask(ctx, name, message.OpCancel)
}

// Approve carries out the deletions for which the last run is awaiting approval, and then starts a new run. If run is
// not 0, it must be the number of that last run.
func (s *Requests) Approve(ctx context.Context, name string, run int64) (*syncs.State, error) {
	return s.call(ctx, name, message.OpApprove, &recordpb.SyncCall{ApprovedRun: run})
}

// Acknowledge records that a user has seen why a sync needs attention; see [syncs.Acknowledge].
func (s *Requests) Acknowledge(ctx context.Context, name string, run int64) (*syncs.State, error) {
	return s.call(ctx, name, message.OpAcknowledge, &recordpb.SyncCall{AcknowledgedRun: run})
}

// Delete removes a sync and its index, even if its record is unreadable. Files at the destination are kept.
func (s *Requests) Delete(ctx context.Context, name string) error {
	_, err := s.ask(ctx, name, message.OpDelete)
	if err != nil && backend.AsError(err).Code.Retryable() {
		return s.explainSlowRemoval(ctx, name, err)
	}
	if !syncAt(name).Unreadable(err) {
		return err
	}
	// There is no need to delete the sync's batches; they remove themselves once they notice that the sync is gone.
	owners, err := pages.Owners(ctx, s.Pages)
	if err != nil {
		return backend.StoreError(err)
	}
	if err := entity.Discard(ctx, s.Router, s.Records, syncAt(name)); err != nil {
		return err
	}
	for _, owner := range owners {
		if owner.Name != name {
			continue
		}
		if err := pages.Open(s.Pages, owner.Prefix).Remove(ctx); err != nil {
			return backend.StoreError(err)
		}
	}
	return nil
}

// explainSlowRemoval returns the error to report for a removal that failed with a temporary error.
func (s *Requests) explainSlowRemoval(ctx context.Context, name string, cause error) error {
	state, err := s.Get(ctx, name)
	if err != nil || !state.BeingRemoved() {
		return cause
	}
	return errcode.Errorf(errcode.State, "sync %s is stopped and will be removed once its partial files are cleaned up; "+
		"this can take a few minutes if a server is unreachable", namespace.Plain(name))
}

// all returns all syncs and drafts in ctx's namespace.
func (s *Requests) all(ctx context.Context) (all []*syncs.State, _ error) {
	for after := ""; ; {
		page, more, err := s.List(ctx, after, 100)
		all = append(all, page...)
		if err != nil || !more || len(page) == 0 {
			return all, err
		}
		after = page[len(page)-1].Spec.Name
	}
}

// RemoveDrafts removes the drafts in ctx's namespace, unless the namespace also contains a real sync.
func (s *Requests) RemoveDrafts(ctx context.Context) error {
	all, err := s.all(ctx)
	if err != nil || slices.ContainsFunc(all, func(state *syncs.State) bool { return !state.Draft }) {
		return err
	}
	for _, draft := range all {
		if _, err := s.ask(ctx, draft.Spec.Name, message.OpDelete); err != nil {
			return err
		}
	}
	return nil
}

func (s *Requests) pagesOf(state *syncs.State) *pages.Store {
	return pages.Open(s.Pages, pages.Prefix(state.Spec.Name, state.Created))
}
