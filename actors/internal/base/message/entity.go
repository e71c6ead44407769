package message

import (
	"time"

	"godwit/actors/record"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/transfer"
	"godwit/transfer/request"
)

// EntityRequest is a request to a completion group, a transfer group or a task. The response is a
// Result with a Body. The request may be executed more than once.
type EntityRequest struct {
	At   record.Address
	Op   string
	Body []byte
	// Listed marks an OpGet for a list. The shard repeats the last such response of an entity that has
	// been idle since, so that repeating a list reads no records.
	Listed bool
}

// TransferID implements ForTransfer.
func (r *EntityRequest) TransferID() string { return r.At.ID }

// Ops of entities.
const (
	OpCreate = "create"
	// OpCreateAgain is like OpCreate, but replaces a completion group that has ended.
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
	// OpTaskEnded reports the end of a completion group's task.
	OpTaskEnded = "task-ended"
	// OpMembers is like OpGet, but includes all members.
	OpMembers = "members"
	// OpRetrySource returns the whole group, so that another group can retry its members.
	OpRetrySource = "retry-source"
	// OpRetryCreated reports that another group retries a completion group.
	OpRetryCreated = "retry-created"
	OpChange       = "change"
	OpRedeliver    = "redeliver"
	OpTryAgain     = "try-again"
	OpCancel       = "cancel"
	// OpCancelWaiting cancels a task only if it is certain that it never started.
	OpCancelWaiting = "cancel-waiting"
	// OpPause stops a sync or a batch until it receives OpResume or OpCreate. OpRun starts a run of
	// a sync. OpApprove starts the deletions that a run has held back.
	OpPause   = "pause"
	OpResume  = "resume"
	OpRun     = "run"
	OpApprove = "approve"
	// OpAcknowledge records that a user has seen why a sync needs attention.
	OpAcknowledge = "acknowledge"
	// OpInterrupt stops the run of a sync whose command has ended. Only the node of a command sends it.
	OpInterrupt = "interrupt"
	// OpExplain is like OpGet for a batch, but includes the limits that hold back its small files.
	OpExplain = "explain"
	// OpBatchEnded reports the end of a batch to its sync. Nodes of earlier releases expect this
	// value.
	OpBatchEnded = "task-ended"
)

// PermitRequest grants or revokes the turn of a transfer in its transfer group.
type PermitRequest struct {
	ID, Group string
	Granted   bool
}

// TransferID implements ForTransfer.
func (r *PermitRequest) TransferID() string { return r.ID }

// Member is the view that groups have of a transfer.
type Member struct {
	ID                 string
	Phase              transfer.Phase
	Priority           request.Priority
	Created, NotBefore time.Time
	// Group and CompletionGroup are the transfer's groups, "" for none. HasPermit means that the
	// transfer has a turn in its transfer group.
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

// DecodeMember is the reverse of EncodeMember.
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
