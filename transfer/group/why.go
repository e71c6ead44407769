package group

import (
	"fmt"
	"time"
)

// WhyWaiting returns why a member has no turn, given the number of running members.
func (s State) WhyWaiting(running int, now time.Time) string {
	name := "the transfer group " + s.Spec.Name
	if s.Paused {
		return name + " is paused; resume it"
	}
	if !s.Spec.isOpen(now) {
		text := "the schedule of " + name + " lets no transfer run now"
		if next := s.Spec.timetable().Next(now); !next.IsZero() {
			text += ", until " + next.UTC().Format(time.RFC3339)
		}
		return text
	}
	if limit := s.Spec.slots(running + 1); running >= limit {
		return fmt.Sprintf("the transfer waits for its turn in the transfer group %s, which runs %d at a time", s.Spec.Name, limit)
	}
	if s.Spec.StrictOrder {
		return "the transfer waits for its turn in the transfer group " + s.Spec.Name + ", whose strict order keeps it behind a paused or waiting member"
	}
	return "the transfer waits for its turn in the transfer group " + s.Spec.Name
}
