package client

import (
	"context"
	"iter"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/fieldmaskpb"

	pb "godwit/protos/godwit/v1"
)

// CreateSync creates a sync, or returns the existing sync with that name and the same settings.
// Different settings fail with "id.conflict" unless req.Replace is set. If the webhook has no
// secret, the response contains a generated secret.
func (c *Client) CreateSync(ctx context.Context, req *pb.CreateSyncRequest) (*pb.Sync, error) {
	return call[*pb.Sync](ctx, c, operation{name: "create sync", id: req.GetSync().GetName()}, req)
}

// NameSync returns the name of the sync that would be used for a one-time folder copy or move. It has no side effects.
func (c *Client) NameSync(ctx context.Context, req *pb.NameSyncRequest) (string, error) {
	response, err := call[*pb.NameSyncResponse](ctx, c, operation{name: "name sync"}, req)
	return response.GetName(), err
}

// UpdateSync copies the named fields, such as "cron" or "filter.exclude", from values to the sync with the same name.
// The sync's other settings and its index are unchanged.
func (c *Client) UpdateSync(ctx context.Context, values *pb.Sync, fields ...string) (*pb.Sync, error) {
	req := &pb.UpdateSyncRequest{Sync: values, UpdateMask: &fieldmaskpb.FieldMask{Paths: fields}}
	op := operation{name: "update sync", id: values.GetName()}
	return call[*pb.Sync](ctx, c, op, req)
}

// Sync returns a sync, including its current or most recent run. It fails with "sync.not_found" if there is no such
// sync.
func (c *Client) Sync(ctx context.Context, name string) (*pb.Sync, error) {
	return call[*pb.Sync](ctx, c, operation{name: "get sync", id: name}, &pb.GetSyncRequest{Name: name})
}

// Syncs yields all syncs, ordered by name. An error ends the sequence.
func (c *Client) Syncs(ctx context.Context) iter.Seq2[*pb.Sync, error] {
	return c.ListSyncs(ctx, nil)
}

// ListSyncs yields the syncs that match filter, starting at the filter's page token. It fetches pages
// as needed. An error ends the sequence.
func (c *Client) ListSyncs(ctx context.Context, filter *pb.ListSyncsRequest) iter.Seq2[*pb.Sync, error] {
	op := operation{name: "list syncs"}
	first := &pb.ListSyncsRequest{PageSize: pageSize}
	proto.Merge(first, filter)
	return pages(first.GetPageToken(), func(token string) ([]*pb.Sync, string, error) {
		req := proto.CloneOf(first)
		req.PageToken = token
		page, err := call[*pb.ListSyncsResponse](ctx, c, op, req)
		return page.GetSyncs(), page.GetNextPageToken(), err
	})
}

// RunSync requests a new run of a sync and returns it. The run lists the source only after this call is made, so it
// sees all earlier changes. If an earlier run is unfinished, it is resumed and completed first. A dry run only reports
// what would be done and does not change the sync; use [Client.WatchSync] to follow it.
func (c *Client) RunSync(ctx context.Context, name string, dryRun bool) (*pb.Sync, error) {
	return c.RunSyncFiles(ctx, name, nil, dryRun)
}

// RunSyncFiles is like [Client.RunSync], but syncs only the given paths, which are relative to the source. The run does
// not list the source or destination, and deletes nothing. With no paths, it is equivalent to RunSync.
func (c *Client) RunSyncFiles(ctx context.Context, name string, files []string, dryRun bool) (*pb.Sync, error) {
	return call[*pb.Sync](ctx, c, operation{name: "run sync", id: name}, &pb.RunSyncRequest{Name: name, DryRun: dryRun, Files: files})
}

// RunSyncFailed is like [Client.RunSyncFiles], but syncs the files that failed in the last run. It fails with
// "state.conflict" if there are none, or if the failures can be retried only by a full run.
func (c *Client) RunSyncFailed(ctx context.Context, name string, dryRun bool) (*pb.Sync, error) {
	op := operation{name: "run sync", id: name, nonIdempotent: true}
	return call[*pb.Sync](ctx, c, op, &pb.RunSyncRequest{Name: name, DryRun: dryRun, Failed: true})
}

// PauseSync pauses a sync's current run and its schedule.
func (c *Client) PauseSync(ctx context.Context, name string) (*pb.Sync, error) {
	return call[*pb.Sync](ctx, c, operation{name: "pause sync", id: name}, &pb.PauseSyncRequest{Name: name})
}

// ResumeSync resumes a paused sync. If a run is unfinished, a new run is scheduled after it and returned.
func (c *Client) ResumeSync(ctx context.Context, name string) (*pb.Sync, error) {
	return call[*pb.Sync](ctx, c, operation{name: "resume sync", id: name}, &pb.ResumeSyncRequest{Name: name})
}

// CancelSync stops a sync's current run. Files that were already copied are kept.
func (c *Client) CancelSync(ctx context.Context, name string) (*pb.Sync, error) {
	return call[*pb.Sync](ctx, c, operation{name: "cancel sync", id: name}, &pb.CancelSyncRequest{Name: name})
}

// ApproveSync approves a sync's pending deletions and returns the run that will start after they are carried out.
func (c *Client) ApproveSync(ctx context.Context, name string) (*pb.Sync, error) {
	return call[*pb.Sync](ctx, c, operation{name: "approve sync", id: name, nonIdempotent: true}, &pb.ApproveSyncRequest{Name: name})
}

// AcknowledgeSync marks the problem that a sync is reporting as seen. If run is not 0, only the result of that run is
// acknowledged. It is idempotent.
func (c *Client) AcknowledgeSync(ctx context.Context, name string, run int32) (*pb.Sync, error) {
	return call[*pb.Sync](ctx, c, operation{name: "acknowledge sync", id: name}, &pb.AcknowledgeSyncRequest{Name: name, Run: run})
}

// DeleteSync removes a sync with its index and report. Files at the destination are kept.
func (c *Client) DeleteSync(ctx context.Context, name string) error {
	_, err := call[*pb.DeleteSyncResponse](ctx, c, operation{name: "delete sync", id: name}, &pb.DeleteSyncRequest{Name: name})
	return err
}

// ExplainSync reports what a sync is doing or waiting for.
func (c *Client) ExplainSync(ctx context.Context, name string) (*pb.ExplainSyncResponse, error) {
	return call[*pb.ExplainSyncResponse](ctx, c, operation{name: "explain sync", id: name}, &pb.ExplainSyncRequest{Name: name})
}

// SyncActive reports whether a sync has an unfinished run.
func SyncActive(s *pb.Sync) bool {
	return s.GetStatus() == pb.Sync_RUNNING || s.GetStatus() == pb.Sync_PAUSED
}

// WatchSync yields a sync's state whenever the given run changes, until that run finishes. Run 0 selects the most
// recently requested run. After a broken stream the watch resumes, on another server if necessary. An error ends the
// sequence; a failed run is not reported as an error.
func (c *Client) WatchSync(ctx context.Context, name string, run int32) iter.Seq2[*pb.Sync, error] {
	return func(yield func(*pb.Sync, error) bool) {
		req := &pb.WatchSyncRequest{Name: name, Run: run}
		retry := newReconnect(c)
		for {
			done, err := receive(ctx, retry.next(), req, func(s *pb.Sync) bool {
				retry.ok()
				req.Run = s.GetRun()
				return yield(s, nil) && SyncActive(s)
			})
			if done {
				return
			}
			failure := streamClosed("watch sync")
			if err != nil {
				failure = translate(ctx, "watch sync", name, err)
			}
			if final := retry.wait(ctx, failure); final != nil {
				yield(nil, final)
				return
			}
		}
	}
}

// SyncEntries yields the entries in the last run's report, sorted bytewise by path. If outcomes are given, it yields
// only entries with one of those outcomes. An error ends the sequence.
func (c *Client) SyncEntries(ctx context.Context, name string, outcomes ...pb.SyncEntry_Outcome) iter.Seq2[*pb.SyncEntry, error] {
	return c.SyncRunEntries(ctx, name, 0, outcomes...)
}

// SyncRunEntries is like [Client.SyncEntries], but for the run with the given number. For older runs, only the changed
// entries are available. Unlike SyncEntries, it can return a dry run's report even while deletions are awaiting
// approval.
func (c *Client) SyncRunEntries(ctx context.Context, name string, run int32, outcomes ...pb.SyncEntry_Outcome) iter.Seq2[*pb.SyncEntry, error] {
	return c.syncEntries(ctx, operation{name: "list sync entries", id: name}, &pb.ListSyncEntriesRequest{Name: name, Run: run, Outcomes: outcomes})
}

// SyncChanges yields the files that a run copied, deleted, removed or failed on, starting after the given path. The run
// may still be in progress. An error ends the sequence.
func (c *Client) SyncChanges(ctx context.Context, name string, run int32, after string) iter.Seq2[*pb.SyncEntry, error] {
	req := &pb.ListSyncEntriesRequest{Name: name, Run: run, OnlyChanges: true, After: []byte(after)}
	return c.syncEntries(ctx, operation{name: "list sync entries", id: name}, req)
}

// VerifySync checks a sync's destination against its index. If content is true, it also reads each file. Each file is
// yielded as UNCHANGED, or as FAILED with a description of the mismatch. Iteration stops after an error.
func (c *Client) VerifySync(ctx context.Context, name string, content bool) iter.Seq2[*pb.SyncEntry, error] {
	return c.syncEntries(ctx, operation{name: "verify sync", id: name}, &pb.VerifySyncRequest{Name: name, Content: content})
}

// syncEntries yields the sync entries that the server streams in response to req. A failed call is retried only if no
// entry has been yielded yet, because a second attempt might return the entries of a different run.
func (c *Client) syncEntries(ctx context.Context, op operation, req proto.Message) iter.Seq2[*pb.SyncEntry, error] {
	return func(yield func(*pb.SyncEntry, error) bool) {
		for retry, started := newReconnect(c), false; ; {
			_, err := receive(ctx, retry.next(), req, func(m *pb.ListSyncEntriesResponse) bool {
				for _, entry := range m.GetEntries() {
					started = true
					if !yield(entry, nil) {
						return false
					}
				}
				return true
			})
			if err == nil {
				return
			}
			failure := translate(ctx, op.name, op.id, err)
			if !started {
				failure = retry.failOver(ctx, failure)
			}
			if failure != nil {
				yield(nil, failure)
				return
			}
		}
	}
}

// receive opens a stream and calls take for each message. done reports whether take stopped the stream by returning
// false.
func receive[M any](ctx context.Context, s *server, req proto.Message, take func(*M) bool) (done bool, err error) {
	for message, err := range messages[M](ctx, s, req) {
		if err != nil {
			return false, err
		}
		if !take(message) {
			return true, nil
		}
	}
	return false, nil
}
