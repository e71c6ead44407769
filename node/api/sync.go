package api

import (
	"context"
	"fmt"
	"iter"
	"log/slog"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/internal/caller"
	"godwit/internal/retry"
	"godwit/node/api/apigate"
	"godwit/node/api/audit"
	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/syncs/syncio"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// The polling interval for a watched sync grows from firstSyncPoll to lastSyncPoll. Starting low ensures that a short
// run on another node is reported as soon as it finishes. While the run waits, the interval grows to waitingSyncPoll.
const (
	firstSyncPoll   = 5 * time.Millisecond
	lastSyncPoll    = 100 * time.Millisecond
	waitingSyncPoll = 5 * time.Second
)

// Syncs manages syncs. Its errors are like those of [Engine]; an unknown name returns sync.not_found.
type Syncs interface {
	// Create creates a sync from a normalized spec and applies the access rules; see CreateSyncRequest.
	Create(ctx context.Context, spec *plan.Spec, replace, run bool) (*syncs.State, error)
	// Name returns the unqualified sync name for a normalized spec; see NameSyncRequest.
	Name(ctx context.Context, spec *plan.Spec, command string) (string, error)
	// CreateBound and RunBound request a run that may replace or delete only the files reported by an earlier dry run;
	// see SyncPreview.
	CreateBound(ctx context.Context, spec *plan.Spec, replace bool, preview syncs.PreviewID) (*syncs.State, error)
	RunBound(ctx context.Context, name string, preview syncs.PreviewID) (*syncs.State, error)
	// RunFailed requests a run of the files that failed in the last run. The preview may be nil.
	RunFailed(ctx context.Context, name string, dryRun bool, preview *syncs.PreviewID) (*syncs.State, error)
	// Update replaces the settings with the result of change, which may be called several times.
	Update(ctx context.Context, name string, change func(*plan.Spec) (*plan.Spec, error)) (*syncs.State, error)
	Get(ctx context.Context, name string) (*syncs.State, error)
	// NextEnd returns a channel that is closed the next time any sync run finishes on this node.
	NextEnd() <-chan struct{}
	List(ctx context.Context, after string, limit int) (page []*syncs.State, more bool, err error)
	Run(ctx context.Context, name string, dryRun bool, files ...string) (*syncs.State, error)
	Pause(ctx context.Context, name string) (*syncs.State, error)
	Resume(ctx context.Context, name string) (*syncs.State, error)
	// Repeat is like Run, but keeps the previous run's submission time (RunSyncRequest.keep_order). Continue is like
	// Resume, but for a caller that was following the run when its node exited (ResumeSyncRequest.followed).
	Repeat(ctx context.Context, name string) (*syncs.State, error)
	Continue(ctx context.Context, name string) (*syncs.State, error)
	Cancel(ctx context.Context, name string) (*syncs.State, error)
	// Approve approves the deletions of a sync's latest run. run must be 0 or the number of that run.
	Approve(ctx context.Context, name string, run int64) (*syncs.State, error)
	// ApproveOnly is like Approve, but does not start another run afterwards.
	ApproveOnly(ctx context.Context, name string, run int64) (*syncs.State, error)
	// Acknowledge acknowledges a run, or the whole sync if run is 0; see AcknowledgeSyncRequest.
	Acknowledge(ctx context.Context, name string, run int64) (*syncs.State, error)
	Delete(ctx context.Context, name string) error
	// Report yields a run's entries page by page. If only is not empty, it yields just the entries with those outcomes.
	// See [syncs.State.Reported] for the meaning of number.
	Report(ctx context.Context, name string, number int64, only []plan.Outcome) iter.Seq2[[]plan.Entry, error]
	// Changes is like Report, but yields only the files that the run changed or failed on, starting after the given
	// path. See ListSyncEntriesRequest.only_changes.
	Changes(ctx context.Context, name string, number int64, after string, only []plan.Outcome) iter.Seq2[[]plan.Entry, error]
	// Verify yields each entry of the index as Unchanged, as Failed with the difference, or as Skipped
	// if its content cannot be checked.
	Verify(ctx context.Context, name string, content bool) iter.Seq2[[]plan.Entry, error]
	// SyncLimits returns the quotas and limits that are delaying a sync's files.
	SyncLimits(ctx context.Context, name string) []string
	// Failures groups the failures of the last run by code.
	Failures(ctx context.Context, s *syncs.State) ([]plan.Failure, error)
}

// syncService implements SyncService.
type syncService struct{ *service }

var _ godwitv1connect.SyncServiceHandler = syncService{}

var (
	// syncKind converts a sync to an API response that describes its current or most recent run. startedSync describes
	// the most recently requested run instead, for calls that start one.
	syncKind = ownedKind(plan.CheckName, func(s *syncs.State) string { return s.Spec.Name }, func(s *syncs.State) *pb.Sync {
		return translate.ToSync(s, s.Current())
	})
	startedSync = ownedKind(plan.CheckName, syncKind.name, func(s *syncs.State) *pb.Sync {
		return translate.ToSync(s, s.Requested())
	})
	syncWithNamespace = ownedKind(plan.CheckName, syncKind.name, func(s *syncs.State) *pb.Sync {
		m := syncKind.show(s)
		m.Namespace = new(namespace.Of(s.Spec.Name))
		return m
	})
)

func (s syncService) CreateSync(ctx context.Context, req *pb.CreateSyncRequest) (*pb.Sync, error) {
	source := req.GetSync().GetTemplate().GetSource().GetUrl()
	if e := s.resolveSync(ctx, req.GetSync()); e != nil {
		return nil, e
	}
	spec, secret, e := s.names.ToSyncSpec(req.GetSync(), s.Places(ctx), func(name string) string { return s.webhookSecret(ctx, caller.Qualify(ctx, name)) })
	if e != nil {
		return nil, e
	}
	req.Sync.Checksums = nil // spec has its own copy, and the map can take 70 MiB
	if err := syncio.CheckNewSync(ctx, s.Places(ctx), &spec, source); err != nil {
		return nil, err
	}
	spec.Name = caller.Qualify(ctx, spec.Name)
	state, err := s.create(ctx, &spec, req)
	if err != nil {
		return nil, inRequest(err, translate.SyncField)
	}
	m := startedSync.show(state)
	if secret != "" && m.GetWebhook() != nil {
		m.Webhook.Secret = secret
	}
	return m, nil
}

// webhookSecret generates the secret for the webhook of a sync.
func (s syncService) webhookSecret(ctx context.Context, name string) string {
	return s.secrets.generate("webhook of sync "+name, func() string {
		state, err := s.Syncs.Get(ctx, name)
		if err != nil || state.Spec.Task == nil {
			return ""
		}
		return state.Spec.Task.Secret
	})
}

// resolveSync resolves the remotes of a sync.
func (s syncService) resolveSync(ctx context.Context, m *pb.Sync) (e *errcode.Error) {
	t := m.GetTemplate()
	s.setDefaultRetryFor(t)
	if m.GetRemoveSource() || m.GetArchiveDir() != "" {
		if _, e := s.resolveRemote(ctx, proto.CloneOf(t.GetSource()), true, "sync.template.source.url"); e != nil {
			return e
		}
	}
	if e := s.resolveRemotes(ctx, t, "sync.template."); e != nil || m == nil {
		return e
	}
	m.BackupDir, e = s.resolveBeside(ctx, m.GetBackupDir(), t.GetDestination(), "sync.backupDir", "backup folder and destination")
	if e != nil {
		return e
	}
	m.ArchiveDir, e = s.resolveBeside(ctx, m.GetArchiveDir(), t.GetSource(), "sync.archiveDir", "archive folder and source")
	return e
}

// resolveBeside resolves the URL of a backup or archive folder, which must be on the same remote as the given endpoint.
// An empty URL is returned unchanged.
func (s syncService) resolveBeside(ctx context.Context, url string, end *pb.Endpoint, field, both string) (string, *errcode.Error) {
	if url == "" {
		return "", nil
	}
	folder, e := s.resolveRemote(ctx, &pb.Endpoint{Url: url, Remote: end.GetRemote()}, true, field)
	if e == nil && folder.GetRemote() != end.GetRemote() {
		return url, errcode.Invalid(errcode.DestInvalid, field, "%s must use the same remote", both)
	}
	return folder.GetUrl(), e
}

func (s syncService) get(ctx context.Context, name string) (*syncs.State, error) {
	if e := plan.CheckName(name); e != nil {
		return nil, e
	}
	return s.Syncs.Get(ctx, caller.Qualify(ctx, name))
}

// detailed returns the message for a run. If the run is finished, the message includes its failures.
func (s syncService) detailed(ctx context.Context, state *syncs.State, run *syncs.Run) *pb.Sync {
	m := translate.ToSync(state, run)
	if m.GetCounts().GetFailed()+m.GetUnlistedFolders() == 0 || !run.Status.Ended() {
		return m
	}
	ofRun := *state
	ofRun.Runs = []syncs.Run{*run}
	failures, err := s.Syncs.Failures(ctx, &ofRun)
	if err != nil { // the counts still show the failures
		s.Logger.WarnContext(ctx, "failed to read sync report", slog.String("sync", m.GetName()), slog.Any("error", err))
	}
	m.Failures = translate.ToSyncFailures(caller.Namespace(ctx), failures)
	return m
}

func (s syncService) GetSync(ctx context.Context, req *pb.GetSyncRequest) (*pb.Sync, error) {
	state, err := s.get(ctx, req.GetName())
	if err != nil {
		return nil, err
	}
	m := s.detailed(ctx, state, state.Current())
	m.HiddenSettings = translate.HiddenSettings(&state.Spec)
	m.Runs = translate.ToSyncRuns(caller.Namespace(ctx), state)
	return m, nil
}

func (s syncService) ExplainSync(ctx context.Context, req *pb.ExplainSyncRequest) (*pb.ExplainSyncResponse, error) {
	state, err := s.get(ctx, req.GetName())
	if err != nil {
		return nil, err
	}
	run := state.Current()
	var limits []string
	if run != nil && run.Status == syncs.StatusRunning {
		limits = s.Syncs.SyncLimits(ctx, state.Spec.Name)
	}
	return &pb.ExplainSyncResponse{
		Sync:    s.detailed(ctx, state, run),
		Reasons: plainTexts(ctx, translate.SyncReasons(state, run, limits)),
	}, nil
}

func (s syncService) ListSyncs(ctx context.Context, req *pb.ListSyncsRequest) (*pb.ListSyncsResponse, error) {
	wanted, err := among(req.GetStatuses())
	if err != nil {
		return nil, err
	}
	out := &pb.ListSyncsResponse{}
	listed := syncKind
	if req.GetAllNamespaces() {
		if err := apigate.AccessOf(ctx).CheckAllNamespaces(); err != nil {
			return nil, err
		}
		ctx = caller.WithNamespace(ctx, namespace.All)
		listed = syncWithNamespace
		out.AllNamespaces = new(true)
	}
	out.Syncs, out.NextPageToken, err = listed.orderedPage(ctx, s.pages, req, syncOrdering, s.Syncs.List, func(state *syncs.State) bool {
		return !state.Draft && wanted(syncKind.show(state).GetStatus().String())
	})
	return out, err
}

func (s syncService) RunSync(ctx context.Context, req *pb.RunSyncRequest) (*pb.Sync, error) {
	return startedSync.call(ctx, req.GetName(), func(ctx context.Context, name string) (*syncs.State, error) {
		return s.run(ctx, name, req)
	})
}

func (s syncService) PauseSync(ctx context.Context, req *pb.PauseSyncRequest) (*pb.Sync, error) {
	return syncKind.call(ctx, req.GetName(), s.Syncs.Pause)
}

func (s syncService) ResumeSync(ctx context.Context, req *pb.ResumeSyncRequest) (*pb.Sync, error) {
	if req.GetFollowed() {
		return startedSync.call(ctx, req.GetName(), s.Syncs.Continue)
	}
	return startedSync.call(ctx, req.GetName(), s.Syncs.Resume)
}

func (s syncService) CancelSync(ctx context.Context, req *pb.CancelSyncRequest) (*pb.Sync, error) {
	return syncKind.call(ctx, req.GetName(), s.Syncs.Cancel)
}

func (s syncService) ApproveSync(ctx context.Context, req *pb.ApproveSyncRequest) (*pb.Sync, error) {
	return startedSync.call(ctx, req.GetName(), func(ctx context.Context, name string) (*syncs.State, error) {
		approve := s.Syncs.Approve
		if req.GetOnlyDeletions() {
			approve = s.Syncs.ApproveOnly
		}
		state, err := approve(ctx, name, int64(req.GetRun()))
		if err != nil {
			return nil, err
		}
		approved := state.Last() // the response may describe the run that follows it
		files := approved.Counts.Deletable.Files + approved.Counts.Done[plan.Deleted].Files
		audit.From(ctx).AddDetail("approvedRun", fmt.Sprint(approved.Number))
		audit.From(ctx).AddDetail("approvedDeletions", fmt.Sprint(files))
		return state, nil
	})
}

func (s syncService) AcknowledgeSync(ctx context.Context, req *pb.AcknowledgeSyncRequest) (*pb.Sync, error) {
	return syncKind.call(ctx, req.GetName(), func(ctx context.Context, name string) (*syncs.State, error) {
		return s.Syncs.Acknowledge(ctx, name, int64(req.GetRun()))
	})
}

func (s syncService) DeleteSync(ctx context.Context, req *pb.DeleteSyncRequest) (*pb.DeleteSyncResponse, error) {
	return &pb.DeleteSyncResponse{}, syncKind.remove(ctx, req.GetName(), s.Syncs.Delete)
}

func (s syncService) WatchSync(ctx context.Context, req *pb.WatchSyncRequest, stream godwitv1connect.SyncServiceWatchSyncServerStream) error {
	done, e := s.watchers.Add(ctx)
	if e != nil {
		return e
	}
	defer done()
	return s.FollowRun(ctx, req, stream.Send)
}

// FollowRun implements [rest.Syncs].
func (s syncService) FollowRun(ctx context.Context, req *pb.WatchSyncRequest, send func(*pb.Sync) error) error {
	var last *pb.Sync
	number := int64(req.GetRun())
	for pause := firstSyncPoll; ; pause = min(pause*5/4, waitingSyncPoll) {
		ended := s.Syncs.NextEnd()
		state, err := s.get(ctx, req.GetName())
		if err != nil {
			return err
		}
		state.Inherited = syncs.Concerns{} // report only this run's result, not concerns from earlier runs
		run := state.Numbered(number)
		m := s.detailed(ctx, state, run)
		changed := !proto.Equal(m, last)
		blocked := !changed && m.GetReason() != ""
		if state.Outage.Err == nil && !blocked {
			pause = min(pause, lastSyncPoll)
		}
		if changed {
			if err := send(m); err != nil {
				return err
			}
			last = m
		}
		if run == nil || run.Status.Ended() {
			return nil
		}
		number = run.Number
		select {
		case <-time.After(retry.Align(pause)):
		case <-ended:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

func (s syncService) ListSyncEntries(ctx context.Context, req *pb.ListSyncEntriesRequest, stream godwitv1connect.SyncServiceListSyncEntriesServerStream) error {
	return s.Report(ctx, req, stream.Send)
}

// Report implements [rest.Syncs].
func (s syncService) Report(ctx context.Context, req *pb.ListSyncEntriesRequest, send func(*pb.ListSyncEntriesResponse) error) error {
	var only []plan.Outcome
	for _, outcome := range req.GetOutcomes() {
		if !translate.Named(outcome) {
			return errcode.Invalid(errcode.Filter, "outcomes", "unknown outcome")
		}
		only = append(only, plan.Outcome(outcome)) // both enums use the same numbers
	}
	if e := plan.CheckName(req.GetName()); e != nil {
		return e
	}
	name := caller.Qualify(ctx, req.GetName())
	run := int64(req.GetRun())
	switch {
	case req.GetOnlyChanges():
		return sendSyncEntries(ctx, s.Syncs.Changes(ctx, name, run, string(req.GetAfter()), only), send)
	case len(req.GetAfter()) > 0:
		return errcode.Invalid(errcode.Filter, "after", "can only be used with onlyChanges")
	}
	return sendSyncEntries(ctx, s.Syncs.Report(ctx, name, run, only), send)
}

func (s syncService) VerifySync(ctx context.Context, req *pb.VerifySyncRequest, stream godwitv1connect.SyncServiceVerifySyncServerStream) error {
	if e := plan.CheckName(req.GetName()); e != nil {
		return e
	}
	return sendSyncEntries(ctx, s.Syncs.Verify(ctx, caller.Qualify(ctx, req.GetName()), req.GetContent()), stream.Send)
}

func sendSyncEntries(ctx context.Context, pages iter.Seq2[[]plan.Entry, error], send func(*pb.ListSyncEntriesResponse) error) error {
	for page, err := range pages {
		if err != nil {
			return err
		}
		for entries := range slices.Chunk(page, maxBatchEntries) {
			m := &pb.ListSyncEntriesResponse{Entries: make([]*pb.SyncEntry, len(entries))}
			for i := range entries {
				m.Entries[i] = translate.ToSyncEntry(caller.Namespace(ctx), &entries[i])
			}
			if err := send(m); err != nil {
				return err
			}
		}
	}
	return nil
}
