package syncs

import (
	"slices"
	"strings"

	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/request"
)

// Updated returns the normalized form of next, which is a copy of s with new values for the named fields of
// the API. Settings that depend on those fields follow them.
func (s *Spec) Updated(next Spec, fields []string) (Spec, *errcode.Error) {
	named := func(field string) bool { return slices.Contains(fields, field) }
	switch {
	case s.ArchiveDir != "" && next.ArchiveDir == "" && !named("remove_source"):
		return Spec{}, errcode.Invalid(errcode.Field, "archive_dir",
			"without an archive folder the sources would be deleted; confirm that with --remove-source, or keep them with --remove-source=false")
	case next.ArchiveDir != "" && !next.RemoveSource && named("remove_source") && !named("archive_dir"):
		next.ArchiveDir = ""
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
	moves := next.RemoveSource || next.ArchiveDir != ""
	if s.RemoveSource && !moves {
		next.Outbox = false
		next.RemoveSourceDirs = false
	}
	if moves && !named("if_exists") && s.IfExists == s.defaultIfExists() {
		next.IfExists = "" // the default of a copy could cost the only copy of a moved file
	}
	next.Name = namespace.Plain(s.Name)
	next.Template.ID = ""
	next, err := Normalize(next)
	next.Name = s.Name
	return next, err
}

func (s *Spec) defaultIfExists() request.IfExists {
	if s.RemoveSource && !strings.Contains(s.BackupSuffix, timeVariable) {
		return request.IfExistsFail
	}
	return request.IfExistsOverwrite
}
