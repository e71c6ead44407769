package group

import (
	"fmt"
	"time"
)

// WhyWaiting returns why a member has no permit, given the number of running members.
func (s State) WhyWaiting(running int, now time.Time) string {
	name := "transfer group " + s.Spec.Name
	if s.Paused {
		return name + " is paused; resume it"
	}
	if !s.Spec.isOpen(now) {
		text := "the schedule of " + name + " blocks all transfers"
		if next := s.Spec.timetable().Next(now); !next.IsZero() {
			text += ", until " + next.UTC().Format(time.RFC3339)
		}
		return text
	}
	if limit := s.Spec.slots(running + 1); running >= limit {
		return fmt.Sprintf("queued in transfer group %s (limit: %d at a time)", s.Spec.Name, limit)
	}
	if s.Spec.StrictOrder {
		return "queued in transfer group " + s.Spec.Name + " behind a paused or waiting transfer (strict order)"
	}
	return "queued in transfer group " + s.Spec.Name
}
