package handover

import (
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	"godwit/client"
	"godwit/node/background"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

const op = "hand over to the background"

// call sends a request to the node.
type call = func() (proto.Message, error)

// Intercept performs an API call and hands any jobs it starts to the background worker. See [client.Config.Intercept].
func (n *Node) Intercept(ctx context.Context, request proto.Message, call call) (proto.Message, error) {
	if lasting := needsLastingProcess(request); lasting != "" {
		message := lasting + " requires a service or an engine without Options.Background"
		return nil, &client.Error{Op: op, Code: client.CodeInvalid, Message: message}
	}
	switch r := request.(type) {
	case *pb.CreateCompletionGroupRequest:
		return n.createGroup(ctx, r, call)
	case *pb.GetCompletionGroupRequest:
		return n.withFailure(r.GetId(), call)
	case *pb.EnableCompletionGroupRequest:
		return n.closeGroup(ctx, r.GetId(), r, call)
	case *pb.RetryCompletionGroupRequest:
		return n.closeGroup(ctx, r.GetId(), r, call)
	case *pb.CancelCompletionGroupRequest:
		return n.cancelGroup(ctx, r, call)
	case *pb.DeleteCompletionGroupRequest:
		n.awaitCommand(ctx, r.GetId())
	case *pb.CancelTransferRequest, *pb.BulkTransfersRequest:
		defer n.settleGroups(context.WithoutCancel(ctx))
	}
	return n.start(ctx, request, call)
}

// start performs an API call and, if the call started any jobs, writes a ticket for them.
func (n *Node) start(ctx context.Context, request proto.Message, call call) (proto.Message, error) {
	response, err := call()
	if err != nil {
		if ctx.Err() != nil {
			n.interrupted.Store(true)
		}
		return nil, err
	}
	ctx = context.WithoutCancel(ctx) // the jobs have started; without a ticket they would stop with the worker
	work := n.newWork(ctx)
	if err = n.addStarted(ctx, work, request, response); err == nil && !work.Empty() {
		err = n.handover.Commit(ctx, work)
	}
	return response, handoverError(err)
}

func (n *Node) newWork(ctx context.Context) *background.Work {
	return &background.Work{HasSecret: background.RemotesWithSecret(ctx, n.Client.Remote)}
}

// handoverError wraps a data folder error in a client error. It returns nil if err is nil.
func handoverError(err error) error {
	if err == nil {
		return nil
	}
	return &client.Error{Op: op, Code: string(errcode.StoreUnavailable), Message: err.Error(), Retryable: true, Err: err}
}

// needsLastingProcess returns the name of a requested feature that needs a long-running process, or "" if there is
// none. A worker cannot provide such features, because it exits when its jobs finish.
func needsLastingProcess(request proto.Message) string {
	switch r := request.(type) {
	case interface{ GetSync() *pb.Sync }:
		if r.GetSync().GetCron() != "" || r.GetSync().GetEvery().AsDuration() != 0 {
			return "a schedule"
		}
		if r.GetSync().GetExpectEvery().AsDuration() != 0 {
			return "an alert for missing files"
		}
	case *pb.CreateCompletionGroupRequest:
		if r.GetCompletionGroup().GetSubmit() != nil {
			return "a task that submits transfers"
		}
	}
	return ""
}

// addStarted adds the jobs that a request started to work.
func (n *Node) addStarted(ctx context.Context, work *background.Work, request, response proto.Message) error {
	switch request := request.(type) {
	case *pb.CreateTransferRequest, *pb.StartTransferRequest, *pb.ResumeTransferRequest, *pb.RetryTransferRequest:
		t := response.(*pb.Transfer)
		addUnfinished(work, t, t)
	case *pb.CreateTransfersRequest:
		for i, result := range response.(*pb.CreateTransfersResponse).GetResults() {
			addUnfinished(work, result.GetTransfer(), request.GetTransfers()[i]) // a brief result has no endpoints
		}
	case *pb.EnsureTransferRequest:
		t := response.(*pb.EnsureTransferResponse).GetTransfer()
		addUnfinished(work, t, t)
	case *pb.EnsureTransfersRequest:
		for i, result := range response.(*pb.EnsureTransfersResponse).GetResults() {
			addUnfinished(work, result.GetTransfer(), request.GetTransfers()[i])
		}
	case *pb.CreateSyncRequest, *pb.RunSyncRequest, *pb.ResumeSyncRequest, *pb.ApproveSyncRequest:
		if m := response.(*pb.Sync); client.SyncActive(m) && !m.GetDryRun() {
			run, _ := request.(*pb.RunSyncRequest)
			work.AddSync(m, background.RunKind{Partial: run.GetFailed() || len(run.GetFiles()) > 0})
		}
	case *pb.BulkTransfersRequest:
		starts := []pb.BulkTransfersRequest_Action{pb.BulkTransfersRequest_START, pb.BulkTransfersRequest_RESUME, pb.BulkTransfersRequest_RETRY}
		changed := response.(*pb.BulkTransfersResponse)
		if slices.Contains(starts, request.GetAction()) && changed.GetChanged() > 0 {
			allNamed := int(changed.GetMatched()) == len(changed.GetIds())
			return n.addProceeding(ctx, work, func(t *pb.Transfer) bool { return !allNamed || slices.Contains(changed.GetIds(), t.GetId()) })
		}
	case *pb.ResumeGroupRequest:
		return n.addProceeding(ctx, work, func(t *pb.Transfer) bool { return t.GetGroup() == request.GetName() })
	case *pb.EnableCompletionGroupRequest, *pb.RetryCompletionGroupRequest, *pb.CancelCompletionGroupRequest:
		group := response.(*pb.CompletionGroup)
		isMember := func(t *pb.Transfer) bool { return t.GetCompletionGroup() == group.GetId() }
		canceledWhileOpen := HasFired(group) && group.GetEnableTime() == nil
		if group.GetStartOnEnable() && !canceledWhileOpen {
			// The group starts its members only after the call returns, so include idle members; otherwise they would
			// be missing from the ticket.
			return n.addProceeding(ctx, work, isMember, pb.Transfer_IDLE)
		}
		return n.addProceeding(ctx, work, isMember)
	}
	return nil
}

func addUnfinished(work *background.Work, state, places *pb.Transfer) {
	if state != nil && state.GetStatus() != pb.Transfer_IDLE && !client.Terminal(state.GetStatus()) {
		work.AddTransfer(state.GetId(), places)
	}
}

// addProceeding adds to work each transfer for which selects returns true and that is running or will run without user
// action. starting lists other statuses to include, for transfers that are about to be started.
func (n *Node) addProceeding(ctx context.Context, work *background.Work, selects func(*pb.Transfer) bool, starting ...pb.Transfer_Status) error {
	statuses := append([]pb.Transfer_Status{pb.Transfer_QUEUED, pb.Transfer_RUNNING, pb.Transfer_PAUSED}, starting...)
	for t, err := range n.Client.List(ctx, &pb.ListTransfersRequest{Statuses: statuses}) {
		if err != nil {
			return err
		}
		waits := t.GetRetryTime() != nil || t.GetWaitReason() != ""
		if selects(t) && t.GetSync() == "" && (t.GetStatus() != pb.Transfer_PAUSED || waits) {
			work.AddTransfer(t.GetId(), t)
		}
	}
	return nil
}
