package plan

import (
	"cmp"
	"strings"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

func normalizeMove(s *Spec) *errcode.Error {
	const field = "remove_source"
	s.RemoveSource = s.RemoveSource || s.ArchiveDir != ""
	switch {
	case !s.RemoveSource && s.RemoveSourceDirs:
		return errcode.Invalid(errcode.Field, "remove_source_dirs", "option requires --remove-source")
	case !s.DeliversOnce():
		return nil
	case s.IsFeed() && s.Delete != "":
		return errcode.Invalid(errcode.Field, "outbox", "cannot use --delete with --outbox: uncollected files would be lost; omit --delete")
	case s.IsFeed():
		return normalizeReplacing(s)
	case s.Delete != "":
		return errcode.Invalid(errcode.Field, field, "cannot use --delete when moving files: the next run would delete the moved files; omit --delete")
	case !writable(s.Template.Source.Scheme()):
		return errcode.Invalid(errcode.URLScheme, field,
			"removing source files requires a local path or a URL that starts with %s", place.Prefixes(writable))
	case s.Links.Follows():
		return errcode.Invalid(errcode.Field, "links", "cannot follow symlinks in a move: their targets would be removed; keep or skip symlinks")
	}
	return cmp.Or(normalizeReplacing(s), request.CheckMoveOptions(&s.Template, field))
}

// normalizeReplacing makes a move or an outbox sync fail rather than overwrite an existing file by default, because the
// destination may hold the only copy of that file.
func normalizeReplacing(s *Spec) *errcode.Error {
	switch {
	case strings.Contains(s.BackupSuffix, timeVariable):
		// Timestamped backups preserve every replaced file, so it is safe to overwrite.
	case s.Update && s.IfExists == "":
		return errcode.Invalid(errcode.Field, "update", "--update requires --if-exists overwrite for a move or an outbox")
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
	amongBackups := s.BackupDir != "" && overlap(archive, place.Of(s.BackupDir))
	amongCopies := overlap(archive, destination.Place) || amongBackups
	switch {
	case archive.Scheme() != source.Scheme() || archive.Host() != source.Host():
		return errcode.Invalid(errcode.DestInvalid, field, "archive folder must be on the same server or bucket as the source")
	case archive.Contains(source.Place):
		return errcode.Invalid(errcode.DestInvalid, field, "archive folder must not contain the source; choose a folder next to or inside the source")
	case amongCopies && s.Template.OnOneServer():
		return errcode.Invalid(errcode.DestInvalid, field, "archive folder overlaps the destination or backup folder; choose a folder outside them")
	}
	s.ArchiveDir = archive.URL()
	return nil
}

// Stability returns how long a source file must be unchanged. A marker file shows that its files are complete, so they
// do not wait by default.
func (s *Spec) Stability() request.Stability {
	return request.StabilityOf(s.StableFor, s.Template.Source.Scheme(), s.RemoveSource && s.DoneFile == "")
}

func checkStableFor(s *Spec) *errcode.Error { return s.Stability().Check("stable_for") }

func (s *Spec) updateMove(next *Spec, named func(field string) bool) *errcode.Error {
	dropsArchive := s.ArchiveDir != "" && next.ArchiveDir == ""
	switch {
	case dropsArchive && !named("remove_source"):
		return errcode.Invalid(errcode.Field, "archive_dir",
			"source files would be deleted without an archive folder; confirm with --remove-source, or keep them with --remove-source=false")
	case next.ArchiveDir != "" && !next.RemoveSource && named("remove_source") && !named("archive_dir"):
		next.ArchiveDir = ""
	}
	moves := next.RemoveSource || next.ArchiveDir != ""
	if s.RemoveSource && !moves {
		next.Outbox = next.Outbox && named("outbox")
		next.RemoveSourceDirs = false
	}
	// If the user did not choose --if-exists, reset it so that the default for the new kind of sync applies. Keeping
	// the old default could make a move overwrite the only copy of a file, or make an ordinary sync fail on every
	// changed file.
	kindMayChange := moves || next.Outbox || s.IsFeed()
	usesDefault := !named("if_exists") && s.IfExists == s.defaultIfExists()
	if kindMayChange && usesDefault {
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

// mayHaveRecipient reports whether another program may remove the copied files from the destination.
func (s *Spec) mayHaveRecipient() bool {
	automated := s.Task != nil || s.HasSchedule()
	handsOver := s.RemoveSource && automated
	return s.Outbox || handsOver
}

// AwaitsEvents reports whether s must wait for each notification to be delivered before moving more files, because the recipient
// may empty the destination when it is notified.
func (s *Spec) AwaitsEvents() bool { return s.RemoveSource && s.Task != nil && !s.Outbox }

// MayRename reports whether s can move files by renaming them. It returns false if s has an archive folder, which
// requires a second copy of each file.
func (s *Spec) MayRename() bool {
	return s.RemoveSource && s.ArchiveDir == "" && s.Template.MayRename()
}

// renamesFiles reports whether s renames files instead of copying them. Renaming is unsafe if the recipient may empty
// the destination at any time, because a file could be lost with no source left to copy it from. See TestMoveRenames,
// case "an inbox".
func (s *Spec) renamesFiles() bool { return s.MayRename() && !s.AwaitsEvents() }

// RenamesFolders reports whether s can move a whole folder with a single rename.
func (s *Spec) RenamesFolders() bool {
	movesAll := s.RemoveSourceDirs && s.copiesEmptyDirs() && s.Links != LinksSkip && s.selectsAll()
	waits := s.StableFor != nil && *s.StableFor > 0
	examinesFiles := s.Task != nil || waits || len(s.Checksums) > 0 || s.DoneFile != ""
	// If one folder contains the other, a rename could move the source or destination itself.
	return s.MayRename() && movesAll && !examinesFiles && !s.Nested()
}
