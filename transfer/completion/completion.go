package completion

import (
	"slices"
	"time"

	"godwit/transfer"
	"godwit/transfer/clock"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
	"godwit/transfer/task"
)

// Policy determines when a group fires, that is, runs its completion task.
type Policy string

// Policy values. AllFinished is the default.
const (
	// AllFinished fires when all members have finished, with any outcome.
	AllFinished Policy = "ALL_FINISHED"
	// AllSucceeded fires when all members have completed successfully.
	AllSucceeded Policy = "ALL_SUCCEEDED"
	// Quorum fires as soon as Spec.Quorum members have completed.
	Quorum Policy = "QUORUM"
)

// Spec is the user's specification of a group.
type Spec struct {
	ID     string `record:"id"`
	Policy Policy `record:"policy"`
	// Quorum is how many members must complete, 0 for other policies.
	Quorum int `record:"quorum"`
	// Deadline is the time at which unfinished members are canceled. Zero means never.
	Deadline time.Time `record:"deadline"`
	// AutoEnableAfter is how long after its creation the group is enabled automatically. Zero means never.
	AutoEnableAfter time.Duration `record:"auto_enable_after"`
	// StartOnEnable starts idle members when the group is enabled.
	StartOnEnable bool              `record:"start_on_enable"`
	Labels        map[string]string `record:"labels"`
	// Task runs when the group fires; nil for none.
	Task          *task.Spec
	Notifications []request.Notification `record:"notifications"`
	// WebhookOnFailure specifies that a failure event is sent to the task's webhook if the policy cannot be met.
	WebhookOnFailure bool `record:"webhook_on_failure"`
	// Parent is the group whose failed members this group retries.
	Parent string `record:"parent"`
}

// Phase is the phase of a group; users see it as the group's status.
type Phase string

// Phase values.
const (
	// PhaseOpen indicates that the group accepts members and cannot fire yet.
	PhaseOpen Phase = "OPEN"
	// PhaseEnabled indicates that the group is closed to new members and is waiting for its members to finish.
	PhaseEnabled Phase = "ENABLED"
	// PhaseTriggered indicates that the task was created and has not finished.
	PhaseTriggered Phase = "TRIGGERED"
	// PhaseDone indicates that the task succeeded or that the group has no task.
	PhaseDone Phase = "DONE"
	// PhaseFailed indicates that the policy cannot be met, the task was abandoned, or the group was canceled.
	PhaseFailed Phase = "FAILED"
)

// Ended reports whether p is final.
func (p Phase) Ended() bool { return p == PhaseDone || p == PhaseFailed }

// Undecided reports whether a group in this phase still waits for its members.
func (p Phase) Undecided() bool { return p == PhaseOpen || p == PhaseEnabled }

// MaxMembers is the maximum number of members of a group.
const MaxMembers = 100_000

// State is the state of a group. The phases of the members are recorded only once the group decides
// its outcome. Members, Completed, Failed and Canceled do not change after that decision.
type State struct {
	Spec  Spec  `record:",inline"`
	Phase Phase `record:"phase"`
	// Run is a token that distinguishes this group and its tasks from earlier groups with the same ID. It is "" in old
	// records.
	Run string `record:"run"`
	// Adopting is the sorted list of members that this group must take over from Spec.Parent and retry. It becomes nil
	// once all of them have been taken over. Until then, they are not included in the persisted Members.
	Adopting []string `record:"adopting"`
	// Inherited is the set of members that had already completed in the group that this one retries, Spec.Parent. It
	// never changes.
	Inherited map[string]bool
	// Members maps each member's ID to its final phase, or to "" if it is not known to have finished.
	Members map[string]transfer.Phase
	// MembersUnread is set if some members are stored outside the group's own record and have not been loaded yet. No
	// transfer can join until they are.
	MembersUnread bool
	// Completed, Failed and Canceled count the finished members.
	Completed int `record:"completed"`
	Failed    int `record:"failed"`
	Canceled  int `record:"canceled"`
	// Unsuccessful is the sorted list of members that had not completed when the outcome was decided.
	Unsuccessful []string
	// TaskID is the id of the group's task. It is "" if the group has not fired yet or has no task.
	TaskID   string    `record:"task"`
	Created  time.Time `record:"created"`
	Enabled  time.Time `record:"enabled"`
	Finished time.Time `record:"finished"`
	// AutoEnable is the time at which the group is enabled automatically. Zero means never.
	AutoEnable time.Time `record:"auto_enable"`
	// Err is the reason the group failed.
	Err *errcode.Error `record:"error"`
	// HasRetry is set if the group failed without a task and was either canceled or retried by another group.
	HasRetry bool `record:"has_retry"`

	memory memory
}

// memory is the part of a State that is not persisted. It is empty after the record is loaded.
type memory struct {
	// bytes is the encoded size of the IDs in Members and Adopting.
	bytes int
	// adopting is the set of IDs in State.Adopting that are not adopted yet.
	adopting map[string]bool
	// decision holds the group's outcome until it is saved. uncreated lists the tasks that must be created before it
	// can be saved. taskEnded is set if the group's task finished in the meantime.
	decision  *decision
	uncreated []Effect
	taskEnded bool
	// checkingRollbacks is set while CheckRollbacks awaits its response.
	checkingRollbacks bool
	// lastCheck is when requestOutstanding last ran.
	lastCheck time.Time
	// cancelAt is the next time to cancel members once the deadline has passed.
	cancelAt time.Time
	// wakeAt is the time requested by the most recent WakeAt effect.
	wakeAt time.Time
}

// decision is the outcome of a group: err is nil if its policy is met.
type decision struct{ err *errcode.Error }

// HoldsMember reports whether the group's task may still need the record of a member that finished at the given time.
// This includes failed groups, which can be retried or have their task redelivered. Because open groups never expire,
// one that appears to be abandoned eventually stops holding its members.
func (s *State) HoldsMember(finished, now time.Time) bool {
	abandoned := s.Phase == PhaseOpen && now.Sub(clock.Later(s.Created, finished)) > maxAutoEnable
	return s.Phase != PhaseDone && !s.WasCanceled() && !abandoned
}

// WaitingOn returns up to limit unfinished members of an undecided group, sorted by ID.
func (s *State) WaitingOn(limit int) []string {
	if !s.Phase.Undecided() {
		return nil
	}
	var out []string
	for id, phase := range s.Members {
		if phase == "" {
			out = append(out, id)
		}
	}
	slices.Sort(out)
	return out[:min(limit, len(out))]
}
