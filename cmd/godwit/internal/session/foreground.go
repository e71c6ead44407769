package session

import (
	"context"
	"iter"
	"slices"
	"time"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"
	"golang.org/x/sync/errgroup"

	"godwit/client"
	"godwit/node"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
)

// stopTimeout is how long an interrupted command may take to exit. Any state that it cannot save in that time, for
// example because a disk is full, is recovered by the next command.
const stopTimeout = 10 * time.Second

// syncPauseTimeout is how long an interrupted command tries to pause its run.
const syncPauseTimeout = 5 * time.Second

// MaxCalls is the maximum number of per-transfer API calls that a command makes concurrently.
const MaxCalls = 64

// Without a server, a transfer runs only while a command is driving it. Other commands that use the same data folder do
// not resume it.

// Unattended reports whether a transfer is paused only because no command is running it.
func Unattended(t *pb.Transfer) bool {
	reasons := t.GetPauseReasons()
	return slices.Contains(reasons, pb.Transfer_SYSTEM_POLICY) && !slices.Contains(reasons, pb.Transfer_APPLICATION) && t.GetWaitReason() == ""
}

// WouldHaveFailed reports whether a transfer has used up its retries and is still waiting only because of its long
// retry period.
func WouldHaveFailed(t *pb.Transfer) bool {
	return t.GetStatus() == pb.Transfer_QUEUED && t.GetAttention() != nil && t.GetAttentionDeadline() != nil
}

// WatchAndResume is like Watch, but also resumes unattended transfers, for example after the command that ran them
// exits.
func (s *Session) WatchAndResume(ctx context.Context, ids ...string) iter.Seq2[*pb.Transfer, error] {
	return s.Resuming(ctx, s.Watch(ctx, ids...))
}

// Resuming wraps the states from a watch. It passes them through, and resumes any transfer that is paused only because
// no command is running it.
func (s *Session) Resuming(ctx context.Context, states iter.Seq2[*pb.Transfer, error]) iter.Seq2[*pb.Transfer, error] {
	return func(yield func(*pb.Transfer, error) bool) {
		offered := map[string]string{}
		for t, err := range states {
			if err == nil && s.Embedded() {
				s.offerSettings(ctx, t, offered)
			}
			if err == nil && Unattended(t) {
				if t, err = s.resumeUnattended(ctx, t.GetId()); client.CodeOf(err) == "state.conflict" {
					continue // already resumed and finished; Watch yields that state next
				}
			}
			if !yield(t, err) || err != nil {
				return
			}
		}
	}
}

// resumeUnattended resumes a transfer unless a user paused it. It fetches the current state, because the state from a
// watch may be seconds old while a long list is being resumed.
func (s *Session) resumeUnattended(ctx context.Context, id string) (*pb.Transfer, error) {
	t, err := s.Get(ctx, id)
	if err != nil || !Unattended(t) {
		return t, err
	}
	return s.Resume(ctx, id)
}

// offerSettings lets this command take over a transfer that waits for new credentials in another one, once for each
// cause. It does so by calling Start, which has no other effect on a transfer that has already started.
func (s *Session) offerSettings(ctx context.Context, t *pb.Transfer, offered map[string]string) {
	now := t.GetWaitReason() + t.GetError().GetCode()
	isNewProblem := now != "" && now != offered[t.GetId()]
	isInactive := t.GetStatus() == pb.Transfer_IDLE || client.Terminal(t.GetStatus())
	if !isNewProblem || isInactive {
		return
	}
	offered[t.GetId()] = now
	_, _ = s.Start(ctx, t.GetId()) // on error, the transfer keeps its settings and the watch shows the wait reason
}

// PauseAll pauses an interrupted command's transfers. Any other command that waits for the same transfers resumes
// them. Transfers on a server, in the background or in another command keep running.
func (s *Session) PauseAll(ids ...string) { s.pauseAll(ids, s.Hosting()) }

// PauseNow is like PauseAll, but for a command that does not exit immediately afterward.
func (s *Session) PauseNow(ids ...string) { s.pauseAll(ids, false) }

// Halt is like PauseNow, but may stop the whole node. Pausing thousands of transfers
// one by one takes seconds, during which the remaining ones keep sending requests. The next API call starts a new node,
// in which the transfers are paused.
func (s *Session) Halt(ids ...string) {
	stops := len(ids) > MaxCalls && s.Hosting()
	if stops {
		ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
		defer cancel()
		_ = s.node.stop(ctx, false) // the next call reports the error
	}
	s.pauseAll(ids, stops)
}

func (s *Session) pauseAll(ids []string, nodeStops bool) {
	if !s.Embedded() {
		return
	}
	s.stopBy = time.Now().Add(stopTimeout)
	s.keepPaused(ids, "")
	kept := s.InBackground().Transfers
	ids = slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return kept[id] })
	if nodeStops && len(ids) > MaxCalls {
		return // they stop with the node, which is faster than pausing each one
	}
	ctx, cancel := context.WithDeadline(context.Background(), s.stopBy)
	defer cancel()
	transferService := godwitv1connect.NewTransferServiceClient(connect.NewClient(connecthttp.NewTransport(s.local, node.AttachedURL)))
	var g errgroup.Group
	g.SetLimit(MaxCalls)
	// Pause the newest first. Otherwise queued transfers would start in place of the paused
	// transfers.
	for _, id := range slices.Backward(ids) {
		if ctx.Err() != nil {
			break
		}
		g.Go(func() error {
			if t, _ := s.Get(ctx, id); s.RunsElsewhere(t) {
				return nil
			}
			// Ignore errors: the transfer may have finished, or may not be interruptible.
			_, _ = transferService.PauseTransfer(ctx, &pb.PauseTransferRequest{Id: id, Unattended: true})
			return nil
		})
	}
	_ = g.Wait() // the functions return no errors
}

// commandEnded is the reason for canceling a transfer that cannot continue without its command.
const commandEnded = "its command ended"

// RunsElsewhere reports whether this command only follows a transfer that another one is running.
func (s *Session) RunsElsewhere(t *pb.Transfer) bool {
	if !s.Hosting() || t.GetOwner().GetNode() == "" {
		return false
	}
	at, err := s.node.current(context.Background())
	return err == nil && t.GetOwner().GetNode() != at.Name()
}

// Abandon cancels a transfer that cannot continue without its command, even if ctx is already canceled.
func (s *Session) Abandon(ctx context.Context, id string) {
	s.stopBy = time.Now().Add(stopTimeout)
	ctx, cancel := context.WithDeadline(context.WithoutCancel(ctx), s.stopBy)
	defer cancel()
	_, _ = s.Cancel(ctx, id, commandEnded) // on error, the transfer fails the next time it runs
}

// PauseInterrupted pauses the sync run of an interrupted command, unless the run is a background job. This is necessary
// only if the node is that of a background worker. A node in this process stops when the command exits, and no other node
// resumes its runs.
func (s *Session) PauseInterrupted(ctx context.Context, name string) {
	s.keepPaused(nil, name)
	if !s.Embedded() || s.Hosting() || s.InBackground().Syncs[name] {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), syncPauseTimeout)
	defer cancel()
	_, _ = s.PauseSync(ctx, name) // the run may have finished
}

// Hosting reports whether the session's node runs in this process, in which case its transfers stop when the
// process exits.
func (s *Session) Hosting() bool { return s.node != nil }
