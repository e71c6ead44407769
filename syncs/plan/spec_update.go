package plan

import (
	"slices"

	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// Updated returns the normalized form of next, which must be a copy of s with new values for the given API fields. It
// also adjusts any settings that depend on those fields.
func (s *Spec) Updated(next Spec, fields []string) (Spec, *errcode.Error) {
	named := func(field string) bool { return slices.Contains(fields, field) }
	if e := s.updateMove(&next, named); e != nil {
		return Spec{}, e
	}
	if next.Every != 0 && !named("cron") && named("every") {
		next.Cron = ""
	}
	if next.Cron != "" && !named("every") && named("cron") {
		next.Every = 0
	}
	if s.Delete != "" && next.Delete == "" {
		next.MaxDelete = MaxDelete{}
		next.DeleteExcluded = false
		next.IgnoreErrors = false
	}
	next.Name = namespace.Plain(s.Name)
	next.Template.ID = ""
	next, err := Normalize(next)
	next.Name = s.Name
	return next, err
}
