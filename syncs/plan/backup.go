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
	// timeVariable is the placeholder in a backup suffix that is replaced with the time the sync started.
	timeVariable = "{time}"
	// backupTime is a sortable time layout without colons, which some file systems reject.
	backupTime = "2006-01-02T150405Z"
	// maxSuffix is the maximum length of a backup suffix in bytes.
	maxSuffix = 64
)

func checkBackupSuffix(s *Spec) *errcode.Error {
	const field = "backup_suffix"
	text := strings.Replace(s.BackupSuffix, timeVariable, "", 1)
	switch {
	case len(text) > maxSuffix, !utf8.ValidString(text), strings.ContainsFunc(text, chars.Unprintable):
		return errcode.Invalid(errcode.Field, field, "backup suffix must be at most %d bytes of printable text", maxSuffix)
	case strings.ContainsAny(text, `/\{}`):
		return errcode.Invalid(errcode.Field, field, "backup suffix must not contain slashes or braces, except for a single {time}")
	}
	return nil
}

// checkFolderVariables rejects {time} in folder names, where it is not expanded.
func checkFolderVariables(s *Spec) *errcode.Error {
	const cause = "{time} is supported only in --backup-suffix, not in folder names"
	switch {
	case strings.Contains(place.Of(s.ArchiveDir).Path(), timeVariable):
		return errcode.Invalid(errcode.Field, "archive_dir", "%s; remove {time}, since archived files are never overwritten", cause)
	case strings.Contains(place.Of(s.BackupDir).Path(), timeVariable):
		return errcode.Invalid(errcode.Field, "backup_dir", "%s; move {time} to --backup-suffix", cause)
	}
	return CheckNoTime(s.Template.Destination.Path())
}

// CheckNoTime rejects {time} in a destination. It would be taken literally, and each run would overwrite the
// previous run's files.
func CheckNoTime(destination string) *errcode.Error {
	if !strings.Contains(destination, timeVariable) {
		return nil
	}
	return errcode.Invalid(errcode.DestInvalid, "template.destination", "{time} is supported only in --backup-suffix, not in a destination; "+
		"insert the date in the shell, as in $(date +%%F), or keep old versions with 'godwit sync --backup-suffix .{time}'")
}

// BackupPath returns the path of a file's backup, relative to the backup folder or, if there is none, the destination.
func (r *Rules) BackupPath(path string) string { return r.LaterBackupPath(path, 0) }

// LaterBackupPath returns an alternative backup path whose timestamp is the given number of seconds later.
func (r *Rules) LaterBackupPath(path string, seconds int) string {
	started := r.Started.Add(time.Duration(seconds) * time.Second)
	return path + strings.Replace(r.BackupSuffix, timeVariable, started.UTC().Format(backupTime), 1)
}

// KeepsAllBackups reports whether backup names include a timestamp, so that older backups are kept.
func (r *Rules) KeepsAllBackups() bool { return strings.Contains(r.BackupSuffix, timeVariable) }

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
