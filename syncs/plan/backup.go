package plan

import (
	"strings"
	"time"
	"unicode/utf8"

	"godwit/transfer/chars"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

const (
	// timeVariable stands for the start of the run in a backup suffix, in the form of backupTime.
	timeVariable = "{time}"
	// backupTime sorts by time, and has no colon, which some file systems refuse.
	backupTime = "2006-01-02T150405Z"
	// maxSuffix is the longest backup suffix in bytes.
	maxSuffix = 64
)

func checkBackupSuffix(s *Spec) *errcode.Error {
	const field = "backup_suffix"
	text := strings.Replace(s.BackupSuffix, timeVariable, "", 1)
	switch {
	case len(text) > maxSuffix, !utf8.ValidString(text), strings.ContainsFunc(text, chars.Unprintable):
		return errcode.Invalid(errcode.Field, field, "a suffix has at most %d bytes of printable text", maxSuffix)
	case strings.ContainsAny(text, `/\{}`):
		return errcode.Invalid(errcode.Field, field, "a suffix has no slashes, and no braces except in one {time}")
	}
	return nil
}

// checkFolderVariables refuses {time} in the name of a folder, where it would not be replaced.
func checkFolderVariables(s *Spec) *errcode.Error {
	const cause = "{time} is replaced only in --backup-suffix, not in the name of a folder"
	switch {
	case strings.Contains(place.Of(s.ArchiveDir).Path(), timeVariable):
		return errcode.Invalid(errcode.Field, "archive_dir", "%s; omit it, because no file in the archive is ever replaced", cause)
	case strings.Contains(place.Of(s.BackupDir).Path(), timeVariable):
		return errcode.Invalid(errcode.Field, "backup_dir", "%s; move it to that option", cause)
	}
	return CheckNoTime(s.Template.Destination.Path())
}

// CheckNoTime refuses {time} in a destination, where it would become part of a name, so that each run would
// replace the files of the last.
func CheckNoTime(destination string) *errcode.Error {
	if !strings.Contains(destination, timeVariable) {
		return nil
	}
	return errcode.Invalid(errcode.DestInvalid, "template.destination", "{time} is replaced only in --backup-suffix, not in a destination; "+
		"let the shell insert a date, as in $(date +%%F), or keep earlier versions with 'godwit sync --backup-suffix .{time}'")
}

// BackupPath returns the path that the backup of a file gets in this run, in the backup folder or else
// at the destination.
func (r *Rules) BackupPath(path string) string { return r.LaterBackupPath(path, 0) }

// LaterBackupPath is like [Rules.BackupPath] for a run that has started some seconds later.
func (r *Rules) LaterBackupPath(path string, seconds int) string {
	started := r.Started.Add(time.Duration(seconds) * time.Second)
	return path + strings.Replace(r.BackupSuffix, timeVariable, started.UTC().Format(backupTime), 1)
}

// KeepsAllBackups reports whether no backup may replace another, even one of the same second.
func (r *Rules) KeepsAllBackups() bool { return strings.Contains(r.BackupSuffix, timeVariable) }

// isBackup reports whether a path of the destination has the name of a backup from any run.
func (r *Rules) isBackup(path string) bool {
	if !r.BackupsInPlace {
		return false
	}
	before, after, timed := strings.Cut(r.BackupSuffix, timeVariable)
	if !timed {
		return strings.HasSuffix(path, r.BackupSuffix)
	}
	path, found := strings.CutSuffix(path, after)
	start := len(path) - len(backupTime)
	if !found || start < 0 {
		return false
	}
	_, err := time.Parse(backupTime, path[start:])
	return err == nil && strings.HasSuffix(path[:start], before)
}
