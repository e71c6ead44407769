package plan

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

const maxStableFor = 30 * 24 * time.Hour

// normalizeMove checks the settings of a sync that removes its source files, and of a feed.
func normalizeMove(s *Spec) *errcode.Error {
	const field = "remove_source"
	s.RemoveSource = s.RemoveSource || s.ArchiveDir != ""
	switch {
	case !s.RemoveSource && s.RemoveSourceDirs:
		return errcode.Invalid(errcode.Field, "remove_source_dirs", "the option applies only to a sync that removes its source files")
	case !s.DeliversOnce():
		return nil
	case s.IsFeed() && s.Delete != "":
		return errcode.Invalid(errcode.Field, "outbox", "a run would delete files that their recipient has not collected; omit --delete")
	case s.IsFeed():
		return normalizeReplacing(s)
	case s.Delete != "":
		return errcode.Invalid(errcode.Field, field, "the next run would delete the files that were moved; omit --delete")
	case !writable(s.Template.Source.Scheme()):
		return errcode.Invalid(errcode.URLScheme, field,
			"files can be removed only from a source that is a path or begins with %s", place.Prefixes(writable))
	case s.Links.Follows():
		return errcode.Invalid(errcode.Field, "links", "a move would remove the files that the links lead to; keep or skip the links")
	}
	return cmp.Or(normalizeReplacing(s), request.CheckMoveOptions(&s.Template, field))
}

// normalizeReplacing keeps a delivered file from being replaced by default, because it may be the only copy of its version.
func normalizeReplacing(s *Spec) *errcode.Error {
	switch {
	case strings.Contains(s.BackupSuffix, timeVariable):
		// Each replaced file is kept under a name of its own, so overwriting loses nothing.
	case s.Update && s.IfExists == "":
		return errcode.Invalid(errcode.Field, "update", "a move or an outbox replaces older files only with --if-exists overwrite")
	default:
		s.IfExists = cmp.Or(s.IfExists, request.IfExistsFail)
	}
	return nil
}

func normalizeArchiveDir(s *Spec) *errcode.Error {
	const field = "archive_dir"
	if s.ArchiveDir == "" {
		return nil
	}
	archive, e := place.ParseFolder(s.ArchiveDir, field)
	if e != nil {
		return e
	}
	source := s.Template.Source
	destination := s.Template.Destination
	amongCopies := overlap(archive, destination.Place) || (s.BackupDir != "" && overlap(archive, place.Of(s.BackupDir)))
	switch {
	case archive.Scheme() != source.Scheme() || archive.Host() != source.Host():
		return errcode.Invalid(errcode.DestInvalid, field, "the archive folder must be on the server, or in the bucket, of the source")
	case archive.Contains(source.Place):
		return errcode.Invalid(errcode.DestInvalid, field, "the archive folder contains the source; choose a folder beside or inside the source")
	case amongCopies && s.Template.OnOneServer():
		return errcode.Invalid(errcode.DestInvalid, field, "the archive folder overlaps the destination or the backup folder; choose a folder beside them")
	}
	s.ArchiveDir = archive.URL()
	return nil
}

func checkStableFor(s *Spec) *errcode.Error {
	if s.StableFor < 0 || s.StableFor > maxStableFor {
		return errcode.Invalid(errcode.Duration, "stable_for", "the time is 0 to 30 days")
	}
	return nil
}

// updateMove is the part of [Spec.Updated] for the settings of a move.
func (s *Spec) updateMove(next *Spec, named func(field string) bool) *errcode.Error {
	switch {
	case s.ArchiveDir != "" && next.ArchiveDir == "" && !named("remove_source"):
		return errcode.Invalid(errcode.Field, "archive_dir",
			"without an archive folder the sources would be deleted; confirm that with --remove-source, or keep them with --remove-source=false")
	case next.ArchiveDir != "" && !next.RemoveSource && named("remove_source") && !named("archive_dir"):
		next.ArchiveDir = ""
	}
	moves := next.RemoveSource || next.ArchiveDir != ""
	if s.RemoveSource && !moves {
		next.Outbox = next.Outbox && named("outbox")
		next.RemoveSourceDirs = false
	}
	// The default of --if-exists is chosen again when the kind of the sync may have changed. A move that kept
	// the default of a mirror would overwrite the only copy of a moved file. A mirror that kept the default of
	// a feed would fail on every changed file.
	if (moves || next.Outbox || s.IsFeed()) && !named("if_exists") && s.IfExists == s.defaultIfExists() {
		next.IfExists = ""
	}
	return nil
}

func (s *Spec) defaultIfExists() request.IfExists {
	if s.DeliversOnce() && !strings.Contains(s.BackupSuffix, timeVariable) {
		return request.IfExistsFail
	}
	return request.IfExistsOverwrite
}

// mayHaveRecipient reports whether a sync may have a recipient, who takes the copies away.
func (s *Spec) mayHaveRecipient() bool {
	return s.Outbox || (s.RemoveSource && (s.Task != nil || s.Every != 0 || s.Cron != ""))
}

// AwaitsEvents reports whether a sync is an inbox: a move that changes no file while one of its events is
// undelivered, because the recipient may clear the destination.
func (s *Spec) AwaitsEvents() bool { return s.RemoveSource && s.Task != nil && !s.Outbox }

// MayRename reports whether the sync renames where its place allows that. An archive needs a second copy.
func (s *Spec) MayRename() bool {
	return s.RemoveSource && s.ArchiveDir == "" && s.Template.MayRename()
}

// renamesFiles reports whether the sync tries to rename each file instead of copying it. An inbox does not.
// Its recipient may clear the destination, including files that no event has named yet. A copied file can then
// be copied again from its source, but a renamed file would be lost. TestWhatAMoveRenames shows this in the
// case "an inbox".
func (s *Spec) renamesFiles() bool { return s.MayRename() && !s.AwaitsEvents() }

// RenamesFolders reports whether the sync renames whole folders that the destination lacks. It does if it
// moves all that they contain, and has nothing to check or to announce for each file.
func (s *Spec) RenamesFolders() bool {
	filter := s.Filter
	// The pattern ** selects everything in the source, so its subfolders can be renamed as a whole. Only the
	// source folder itself stays.
	if slices.Equal(filter.Include, []string{"**"}) {
		filter.Include = nil
	}
	movesAll := s.RemoveSourceDirs && s.EmptyDirs && s.Links != LinksSkip && !filter.Restricts()
	examinesFiles := s.Task != nil || s.StableFor > 0 || len(s.Checksums) > 0 || s.DoneFile != ""
	// If one end is inside the other, renaming a whole folder could take the inner end along.
	return s.MayRename() && movesAll && !examinesFiles && !s.Nested()
}
