package message

import (
	"time"

	"godwit/actors/record"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/syncs/plan"
	"godwit/transfer"
	"godwit/transfer/request"
)

// EntityRequest is a request to a completion group, a transfer group or a task. The response is a
// Result with a Body. The request may be executed more than once.
type EntityRequest struct {
	At   record.Address
	Op   string
	Body []byte
	// Listed marks an OpGet that is part of a list request. The shard caches the response while the entity stays idle,
	// so that repeated listings do not have to read the record.
	Listed bool
	// NeedsOwnMounts keeps the request from a sibling with other mounts. It then fails with [record.ErrOtherMounts].
	NeedsOwnMounts bool
	// List is a sync's long list, which Body omits so that an owner on this node needs no copy of it. FullBody is set
	// along with it, and returns the body that includes the list, for an owner on another node.
	List     plan.List
	FullBody func() ([]byte, error)
}

// TransferID implements ForTransfer.
func (r *EntityRequest) TransferID() string { return r.At.ID }

// Operations on entities.
const (
	OpCreate = "create"
	// OpCreateAgain is like OpCreate, but replaces a finished completion group.
	OpCreateAgain = "create-again"
	OpGet         = "get"
	// OpExists asks whether a group exists. A completion group also returns its phase, and whether
	// a given transfer is a member.
	OpExists = "exists"
	OpDelete = "delete"
	// OpJoin adds a transfer to a completion group; OpMember reports the state of a member.
	OpJoin   = "join"
	OpMember = "member"
	OpEnable = "enable"
	// OpTaskEnded reports that a completion group's task finished.
	OpTaskEnded = "task-ended"
	// OpMembers is like OpGet, but includes all members.
	OpMembers = "members"
	// OpRetrySource fetches the complete state of a finished completion group, which is needed to create a new group
	// that retries it.
	OpRetrySource = "retry-source"
	// OpRetryCreated notifies a completion group that another group was created to retry it.
	OpRetryCreated = "retry-created"
	OpChange       = "change"
	OpRedeliver    = "redeliver"
	OpTryAgain     = "try-again"
	OpInsist       = "insist"
	OpCancel       = "cancel"
	// OpCancelWaiting cancels a task only if it is certain that it never started.
	OpCancelWaiting = "cancel-waiting"
	// OpPause stops a sync or a batch until it receives OpResume or OpCreate. OpRun starts a sync run. OpApprove allows
	// the deletions for which a run is awaiting approval.
	OpPause   = "pause"
	OpResume  = "resume"
	OpRun     = "run"
	OpApprove = "approve"
	// OpAcknowledge records that a user has seen why a sync needs attention.
	OpAcknowledge = "acknowledge"
	// OpInterrupt stops a sync run, so that another command on the data folder can continue it.
	OpInterrupt = "interrupt"
	// OpExplain is like OpGet for a batch, but includes the limits that are slowing down its small files.
	OpExplain = "explain"
	// OpBatchEnded notifies a sync that one of its batches finished.
	OpBatchEnded = "task-ended"
)

// PermitRequest grants or revokes a transfer's permit to run in its transfer group.
type PermitRequest struct {
	ID, Group string
	Granted   bool
}

// TransferID implements ForTransfer.
func (r *PermitRequest) TransferID() string { return r.ID }

// Member describes a transfer as its groups see it.
type Member struct {
	ID                 string
	Phase              transfer.Phase
	Priority           request.Priority
	Created, NotBefore time.Time
	// Group and CompletionGroup name the transfer's groups, or are empty. HasPermit is set if the transfer holds a
	// permit from its transfer group.
	Group, CompletionGroup string
	HasPermit              bool
}

// EncodeMember encodes a member for another node.
func EncodeMember(m *Member) *clusterpb.Member {
	return &clusterpb.Member{
		Id:              m.ID,
		Status:          string(m.Phase),
		Priority:        string(m.Priority),
		Created:         record.Timestamp(m.Created),
		NotBefore:       record.Timestamp(m.NotBefore),
		Turn:            m.HasPermit,
		Group:           m.Group,
		CompletionGroup: m.CompletionGroup,
	}
}

// DecodeMember is the inverse of EncodeMember.
func DecodeMember(m *clusterpb.Member) Member {
	return Member{
		ID:              m.GetId(),
		Phase:           transfer.Phase(m.GetStatus()),
		Priority:        request.Priority(m.GetPriority()),
		Created:         record.FromTimestamp(m.GetCreated()),
		NotBefore:       record.FromTimestamp(m.GetNotBefore()),
		Group:           m.GetGroup(),
		CompletionGroup: m.GetCompletionGroup(),
		HasPermit:       m.GetTurn(),
	}
}
