package group

import (
	"cmp"
	"maps"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// maxLimit is the maximum value of Spec.Limit.
const maxLimit = 10_000

// New returns the state of a group with a normalized spec.
func New(spec Spec, now time.Time) State { return State{Spec: spec, Created: now, Updated: now} }

// Normalize checks a Spec and returns it in its canonical form, with defaults
// filled in. It fails with id.invalid, enum.invalid, limit.invalid or
// label.invalid.
func Normalize(s Spec) (Spec, *errcode.Error) {
	if err := request.CheckID(s.Name); err != nil {
		err.Field = "name"
		return Spec{}, err
	}
	if err := request.CheckLabels(s.Labels); err != nil {
		return Spec{}, err
	}
	if err := normalizeLimit(&s); err != nil {
		return Spec{}, err
	}
	if err := checkTimetable(s.Timetable); err != nil {
		return Spec{}, err
	}
	s.Labels = maps.Clone(s.Labels)
	return s, nil
}

func normalizeLimit(s *Spec) *errcode.Error {
	s.Behavior = cmp.Or(s.Behavior, Parallel)
	switch {
	case s.Behavior != Parallel && s.Behavior != Serialized:
		return errcode.Invalid(errcode.Enum, "behavior", "behavior must be PARALLEL or SERIALIZED")
	case s.Limit < 0 || s.Limit > maxLimit:
		return errcode.Invalid(errcode.Limit, "limit", "limit must be between 1 and 10000, or 0 for no limit")
	case s.Behavior == Serialized && s.Limit > 1:
		return errcode.Invalid(errcode.Limit, "limit", "limit must be 1 for a serialized group")
	case s.Behavior == Serialized:
		s.Limit = 1
	}
	return nil
}

// ApplyChange applies a user's change to a group. It returns the same errors as Normalize and
// applyMove, and changes nothing if it fails. m must contain all members of the group, but may be
// nil if c does not move a member.
func ApplyChange(s State, m *Members, c Change, now time.Time) (State, *errcode.Error) {
	changed := s
	if c.Behavior != nil {
		if s.Spec.Behavior == Serialized && *c.Behavior == Parallel {
			// Clear the limit of 1 that was implied by Serialized.
			changed.Spec.Limit = 0
		}
		if s.Spec.Behavior != Serialized && *c.Behavior == Serialized {
			changed.Spec.Limit = 1
		}
		changed.Spec.Behavior = *c.Behavior
	}
	if c.Limit != nil {
		changed.Spec.Limit = *c.Limit
	}
	if c.StrictOrder != nil {
		changed.Spec.StrictOrder = *c.StrictOrder
	}
	if c.Timetable != nil {
		changed.Spec.Timetable = *c.Timetable
	}
	if c.Paused != nil {
		changed.Paused = *c.Paused
	}
	if err := normalizeLimit(&changed.Spec); err != nil {
		return s, err
	}
	changed.Updated = now
	if c.Move == nil {
		return changed, nil
	}
	moved, err := applyMove(changed, m, *c.Move, now)
	if err != nil {
		return s, err
	}
	return moved, nil
}
