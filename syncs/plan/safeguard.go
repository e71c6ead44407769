package plan

import (
	"path"

	"godwit/syncs/filter"
	"godwit/transfer/errcode"
)

// PatternsField is the field name reported in errors about unsafe filter patterns.
const PatternsField = "filter.patterns"

// Destruction describes an operation that removes files: rm, a move, or a sync with --delete. Check accepts the zero
// value.
type Destruction struct {
	// Root is set if the operation applies to the root of the local file system.
	Root bool
	// Link is the name of the source folder if it is a symlink, or "".
	Link string
	// Patterns holds the filter patterns and the folders they apply to.
	Patterns filter.Patterns
}

// Check rejects destructive operations that are probably mistakes. This includes suspicious patterns that would cause
// only a warning in a plain copy.
func (d Destruction) Check() *errcode.Error {
	switch {
	case d.Root:
		return errcode.Errorf(errcode.PathInvalid, "refusing to move or remove the file system root; "+
			"check for an empty shell variable, and specify a file or folder")
	case d.Link != "":
		return errcode.Errorf(errcode.PathInvalid, "source %.200q is a symlink: moving it would empty its target and leave the symlink; "+
			"specify the target, or append /. to move its contents", d.Link)
	}
	if mistakes := d.Patterns.Mistakes(); len(mistakes) > 0 {
		return errcode.Invalid(errcode.Filter, PatternsField, "%s", mistakes[0])
	}
	return nil
}

// Destroys reports whether a sync removes files from its source, or deletes files at its destination.
func (s *Spec) Destroys() bool { return s.RemoveSource || s.Delete != "" }

// MovesFolderItself reports whether the source folder is moved along with its contents.
func (s *Spec) MovesFolderItself(url string) bool {
	return s.RemoveSourceDirs && !s.Filter.Restricts() && path.Base(url) != "."
}
