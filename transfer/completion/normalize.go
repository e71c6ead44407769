package completion

import (
	"cmp"
	"maps"
	"strings"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/request"
	"godwit/transfer/task"
)

// Limits of Spec.AutoEnableAfter.
const (
	minAutoEnable = time.Second
	maxAutoEnable = 30 * 24 * time.Hour
)

// Normalize checks a Spec and returns it in its canonical form, with defaults filled in. It does
// not change its argument, and leaves the task to task.Normalize. It fails with id.invalid,
// policy.invalid, duration.invalid, members.invalid, label.invalid or an error of
// request.NormalizeNotifications.
func Normalize(s Spec, now time.Time) (Spec, *errcode.Error) {
	s.Policy = cmp.Or(s.Policy, AllFinished)
	err := cmp.Or(
		checkID(s.ID),
		checkPolicy(s),
		checkTimes(s, now),
		checkTask(s),
		checkWebhookOnFailure(s),
		request.CheckLabels(s.Labels),
	)
	if err != nil {
		return Spec{}, err
	}
	notifications, err := request.NormalizeNotifications(s.Notifications)
	if err != nil {
		return Spec{}, err
	}
	s.Notifications = notifications
	s.Labels = maps.Clone(s.Labels)
	if !s.Deadline.IsZero() {
		s.Deadline = s.Deadline.Round(0).UTC()
	}
	return s, nil
}

// checkID checks the id of a group. Dots are not allowed, because the id becomes part of the ids of
// webhook deliveries, and a delivery's signed fields are separated by dots.
func checkID(id string) *errcode.Error {
	if request.CheckID(id) != nil || strings.Contains(id, ".") {
		return errcode.Invalid(errcode.ID, "id",
			"ID must be 1 to 128 letters, digits, hyphens or underscores and start with a letter or digit")
	}
	return nil
}

func checkPolicy(s Spec) *errcode.Error {
	switch s.Policy {
	case AllFinished, AllSucceeded:
		if s.Quorum != 0 {
			return errcode.Invalid(errcode.Policy, "quorum", "quorum requires policy QUORUM (--policy quorum)")
		}
	case Quorum:
		if s.Quorum < 1 || s.Quorum > MaxMembers {
			return errcode.Invalid(errcode.Policy, "quorum", "policy QUORUM requires a quorum between 1 and 100000 (--quorum N)")
		}
	default:
		return errcode.Invalid(errcode.Policy, "policy", "policy must be ALL_FINISHED, ALL_SUCCEEDED or QUORUM")
	}
	return nil
}

func checkTimes(s Spec, now time.Time) *errcode.Error {
	if !s.Deadline.IsZero() && !s.Deadline.After(now) {
		return errcode.Invalid(errcode.Duration, "deadline", "deadline must be in the future")
	}
	if d := s.AutoEnableAfter; d != 0 && (d < minAutoEnable || d > maxAutoEnable) {
		return errcode.Invalid(errcode.Duration, "auto_enable_after", "auto-enable delay must be between 1 second and 30 days")
	}
	return nil
}

// checkTask rejects a task that would create transfers as members of this same group, which is already closed when its
// task runs.
func checkTask(s Spec) *errcode.Error {
	if s.Task == nil || s.Task.Kind != task.Submit || s.Task.Template == nil {
		return nil
	}
	if joins := s.Task.Template.CompletionGroup; joins == s.ID || strings.Contains(joins, "{group}") {
		return errcode.Invalid(errcode.Members, "submit", "transfers created by a task cannot join the group that triggers it")
	}
	return nil
}
