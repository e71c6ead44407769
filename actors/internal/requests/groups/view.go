package groups

import (
	"godwit/actors/record"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/transfer/completion"
	"godwit/transfer/errcode"
	"godwit/transfer/group"
	"godwit/transfer/task"
)

// Completion describes a completion group, with secrets removed.
type Completion struct {
	State completion.State
	ETag  string
	// Total, Completed, Failed and Canceled are member counts. WaitingOn lists some of the unfinished members.
	Total, Completed, Failed, Canceled int
	WaitingOn                          []string
	// Task is nil if the group has no task or has not triggered it yet.
	Task *Task
	// MemberError describes the first member with an error, and MemberWarning the first member with a warning; see
	// [Requests.CompletionResult].
	MemberError, MemberWarning *errcode.Error
}

// Attention returns the reason why the group or its task needs attention, or nil.
func (c *Completion) Attention() *errcode.Error {
	if c.Task != nil {
		return c.Task.State.Attention()
	}
	return c.State.Attention(c.Total, c.Completed+c.Failed+c.Canceled)
}

// Task describes a task, with secrets removed.
type Task struct {
	State task.State
	ETag  string
	// Sync is the name of the sync that this webhook or command belongs to, or "".
	Sync string
}

// Group is a transfer group.
type Group struct {
	State group.State
	ETag  string
	// Total, Running, Queued and Paused count unfinished members.
	Total, Running, Queued, Paused int
	// Order lists the first members in run order. It is nil in list results.
	Order []string
	// Err is the reason why the group was quarantined. It is set only in list results.
	Err *errcode.Error
}

// DecodeCompletion decodes a response from the node that owns a completion group.
func DecodeCompletion(res *clusterpb.CompletionState) Completion {
	return Completion{
		State:     record.DecodePublicCompletion(res.GetGroup()),
		ETag:      res.GetEtag(),
		Total:     int(res.GetTotal()),
		Completed: int(res.GetCompleted()),
		Failed:    int(res.GetFailed()),
		Canceled:  int(res.GetCanceled()),
		WaitingOn: res.GetWaitingOn(),
	}
}

// DecodeTask decodes a response from the node that owns a task.
func DecodeTask(res *clusterpb.TaskState) Task {
	return Task{State: record.DecodePublicTask(res.GetTask()), ETag: res.GetEtag(), Sync: res.GetSync()}
}

func decodeGroup(res *clusterpb.GroupState) Group {
	return Group{
		State:   record.DecodeGroup(res.GetGroup()),
		ETag:    res.GetEtag(),
		Total:   int(res.GetTotal()),
		Running: int(res.GetRunning()),
		Queued:  int(res.GetQueued()),
		Paused:  int(res.GetPaused()),
		Order:   res.GetOrder(),
	}
}

// encodeChange encodes a change for another node.
func encodeChange(c *group.Change, etag string) *clusterpb.GroupChange {
	out := &clusterpb.GroupChange{
		Etag:        etag,
		Behavior:    (*string)(c.Behavior),
		StrictOrder: c.StrictOrder,
		Timetable:   c.Timetable,
		Paused:      c.Paused,
	}
	if c.Limit != nil {
		out.Limit = new(int32(*c.Limit))
	}
	if m := c.Move; m != nil {
		out.Move = &clusterpb.Move{Id: m.ID, Where: string(m.Where), Other: m.Other}
	}
	return out
}

// DecodeChange is the inverse of encodeChange.
func DecodeChange(c *clusterpb.GroupChange) group.Change {
	out := group.Change{
		Behavior:    (*group.Behavior)(c.Behavior),
		StrictOrder: c.StrictOrder,
		Timetable:   c.Timetable,
		Paused:      c.Paused,
	}
	if c.Limit != nil {
		out.Limit = new(int(*c.Limit))
	}
	if m := c.GetMove(); m != nil {
		out.Move = &group.Move{ID: m.GetId(), Where: group.Where(m.GetWhere()), Other: m.GetOther()}
	}
	return out
}
