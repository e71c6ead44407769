package access

import (
	"path/filepath"
	"strings"

	"godwit/transfer/errcode"
	"godwit/transfer/locator"
	"godwit/transfer/tree"
)

// CheckOverlap refuses a normalized sync whose local folders overlap through symbolic links.
func CheckOverlap(spec *tree.Spec) *errcode.Error {
	t := &spec.Template
	switch {
	case overlapOnDisk(t.Source, t.Destination):
		return errcode.Invalid(errcode.DestInvalid, "template.destination", "source and destination overlap through a symbolic link; choose another destination")
	case overlapOnDisk(spec.BackupDir, t.Source), overlapOnDisk(spec.BackupDir, t.Destination):
		return errcode.Invalid(errcode.DestInvalid, "backup_dir", "the backup folder overlaps the source or the destination through a symbolic link")
	}
	return nil
}

// overlapOnDisk reports whether one of two local folders contains the other.
func overlapOnDisk(a, b string) bool {
	x, localX := locator.FilePath(a)
	y, localY := locator.FilePath(b)
	if !localX || !localY {
		return false
	}
	x, y = realFolder(filepath.Clean(x)), realFolder(filepath.Clean(y))
	return strings.HasPrefix(x, y) || strings.HasPrefix(y, x)
}

// realFolder returns a clean path, which need not exist, without symbolic links and with a final slash.
func realFolder(path string) string {
	if resolved, err := filepath.EvalSymlinks(path); err == nil || path == filepath.Dir(path) {
		return strings.TrimSuffix(resolved, "/") + "/"
	}
	return realFolder(filepath.Dir(path)) + filepath.Base(path) + "/"
}
