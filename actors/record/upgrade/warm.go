package upgrade

import (
	"cmp"

	"godwit/transfer/schedule"
	"godwit/transfer/warm"
)

// WarmSet fills in what the stored state of a warm set lacks.
func WarmSet(s *warm.State) {
	// The first warm sets schedule a run only when the one before has ended.
	if s.Running && !s.Next.After(s.Started) {
		s.Next = schedule.Next(s.Spec.Every, s.Spec.Cron, s.Started, s.Started.Local()).UTC()
	}
	// They store the start of the run, but not the date of the response.
	for _, item := range s.Items {
		for i := range item.Versions {
			v := &item.Versions[i]
			v.Validator.Date = cmp.Or(v.Validator.Date, v.Time)
		}
	}
}
