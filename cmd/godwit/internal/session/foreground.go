package session

import (
	"context"
	"iter"
	"slices"
	"time"

	"connectrpc.com/connect"
	"golang.org/x/sync/errgroup"

	"godwit/client"
	"godwit/node"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
)

// stopTimeout is how long an interrupted command may take to end. Any state that it cannot record
// in that time, for example because a disk is full, is recovered by the next command.
const stopTimeout = 10 * time.Second

// syncPauseTimeout is how long an interrupted command tries to pause its run.
const syncPauseTimeout = 5 * time.Second

// MaxCalls is how many calls, each for one transfer, a command makes at the same time.
const MaxCalls = 64

// Without a server, a transfer runs only while a command works on it. Other commands that use its
// data folder meanwhile do not resume it.

// Unattended reports whether no command works on a transfer although no user has paused it.
func Unattended(t *pb.Transfer) bool {
	reasons := t.GetPauseReasons()
	return slices.Contains(reasons, pb.Transfer_SYSTEM_POLICY) && !slices.Contains(reasons, pb.Transfer_APPLICATION) && t.GetWaitReason() == ""
}

// WouldHaveFailed reports whether a transfer has used up its retries, and waits only because of its patience.
func WouldHaveFailed(t *pb.Transfer) bool {
	return t.GetStatus() == pb.Transfer_QUEUED && t.GetAttention() != nil && t.GetAttentionDeadline() != nil
}

// WatchAndResume is like Watch, but also resumes transfers that no command works on, for example
// because the process that ran the node has ended.
func (s *Session) WatchAndResume(ctx context.Context, ids ...string) iter.Seq2[*pb.Transfer, error] {
	return s.Resuming(ctx, s.Watch(ctx, ids...))
}

// Resuming yields the states of a watch, and resumes transfers as WatchAndResume does.
func (s *Session) Resuming(ctx context.Context, states iter.Seq2[*pb.Transfer, error]) iter.Seq2[*pb.Transfer, error] {
	return func(yield func(*pb.Transfer, error) bool) {
		offered := map[string]obstacle{}
		for t, err := range states {
			if err == nil && s.Embedded() {
				s.offerSettings(ctx, t, offered)
			}
			if err == nil && Unattended(t) {
				if t, err = s.resumeUnattended(ctx, t.GetId()); client.CodeOf(err) == "state.conflict" {
					continue // it was resumed before, and has ended: Watch yields that next
				}
			}
			if !yield(t, err) || err != nil {
				return
			}
		}
	}
}

// resumeUnattended resumes a transfer unless a user has paused it. The state from a watch does not tell, because
// it may be seconds old if a long list is being resumed.
func (s *Session) resumeUnattended(ctx context.Context, id string) (*pb.Transfer, error) {
	t, err := s.Get(ctx, id)
	if err != nil || !Unattended(t) {
		return t, err
	}
	return s.Resume(ctx, id)
}

// obstacle is the reason why a transfer waits, with the epoch of the transfer's owner.
type obstacle struct {
	reason string
	epoch  int64
}

// offerSettings tells the node that this command works on a waiting transfer, because the transfer
// may be waiting for a command with credentials. It does so by calling Start, which has no other
// effect on a transfer that is already started.
func (s *Session) offerSettings(ctx context.Context, t *pb.Transfer, offered map[string]obstacle) {
	now := obstacle{t.GetWaitReason() + t.GetError().GetCode(), t.GetOwner().GetEpoch()}
	if now.reason == "" || now == offered[t.GetId()] || t.GetStatus() == pb.Transfer_IDLE || client.Terminal(t.GetStatus()) {
		return
	}
	offered[t.GetId()] = now
	_, _ = s.Start(ctx, t.GetId()) // after an error the transfer keeps its settings, and the watch shows why it waits
}

// PauseAll pauses the transfers of an interrupted command. Other commands that work on the
// transfers resume them. On a server or in the background the transfers keep running.
func (s *Session) PauseAll(ids ...string) { s.pauseAll(ids, s.Hosting()) }

// PauseNow is like PauseAll for a command that does not end right afterwards.
func (s *Session) PauseNow(ids ...string) { s.pauseAll(ids, false) }

// Halt is like PauseNow, but stops the node if only this command uses it. Pausing thousands of transfers one by one
// would let the others send requests for seconds. The next call starts a node in which the transfers are paused.
func (s *Session) Halt(ids ...string) {
	s.pauseAll(ids, len(ids) > MaxCalls && s.Embedded() && s.node.stopIfAlone())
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
		return // they stop with the node, which is faster than a write for each
	}
	ctx, cancel := context.WithDeadline(context.Background(), s.stopBy)
	defer cancel()
	transferService := godwitv1connect.NewTransferServiceClient(s.node, node.AttachedURL)
	var g errgroup.Group
	g.SetLimit(MaxCalls)
	// Pause the newest first. Otherwise queued transfers would start in place of the paused
	// transfers.
	for _, id := range slices.Backward(ids) {
		if ctx.Err() != nil {
			break
		}
		g.Go(func() error {
			// Errors are ignored: the transfer may have ended, or must not be interrupted.
			_, _ = transferService.PauseTransfer(ctx, connect.NewRequest(&pb.PauseTransferRequest{Id: id, Unattended: true}))
			return nil
		})
	}
	_ = g.Wait() // the functions return no errors
}

// Abandon cancels a transfer that cannot continue without its command, even if ctx has ended.
func (s *Session) Abandon(ctx context.Context, id string) {
	s.stopBy = time.Now().Add(stopTimeout)
	ctx, cancel := context.WithDeadline(context.WithoutCancel(ctx), s.stopBy)
	defer cancel()
	_, _ = s.Cancel(ctx, id, "its command ended") // otherwise it fails when it runs again
}

// PauseInterrupted stops the run of an interrupted command in the node of another process, unless it runs in the
// background. A node in this process stops with the command, and no other node resumes what it leaves.
func (s *Session) PauseInterrupted(ctx context.Context, name string) {
	s.keepPaused(nil, name)
	if !s.Embedded() || s.Hosting() || s.InBackground().Syncs[name] {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), syncPauseTimeout)
	defer cancel()
	_, _ = s.PauseSync(ctx, name) // the run may have ended
}

// Hosting reports whether the node of the data folder runs in this process, so that its transfers
// stop with it.
func (s *Session) Hosting() bool {
	return s.Embedded() && s.node.hosting()
}
