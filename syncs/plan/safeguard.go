package plan

import (
	"path"

	"godwit/syncs/filter"
	"godwit/transfer/errcode"
)

// PatternsField is the field of the errors with which [Destruction.Check] refuses a pattern.
const PatternsField = "filter.patterns"

// Destruction describes work that removes files: a removal, a move, or a sync that deletes. The caller
// sets what it has observed; the zero value passes the check.
type Destruction struct {
	// Root means that the folder which loses files is the root of the local file system.
	Root bool
	// Link is the name of the source of a move, if that is a symbolic link to a folder.
	Link string
	// Patterns are those of the work, with the folders to which they apply.
	Patterns filter.Patterns
}

// Check is the safeguard of all work that removes files. It refuses what is probably not meant as it would
// be executed, including the patterns about which a copy only warns.
func (d Destruction) Check() *errcode.Error {
	switch {
	case d.Root:
		return errcode.Errorf(errcode.PathInvalid, "files are never moved or removed from the root of the file system as a whole; "+
			"check whether a variable is empty, and name a file or folder in it")
	case d.Link != "":
		return errcode.Errorf(errcode.PathInvalid, "the source %.200q is a symbolic link, so the move would empty its target and leave the link; "+
			"name the target, or end the source with /. to move the files behind the link", d.Link)
	}
	if mistakes := d.Patterns.Mistakes(); len(mistakes) > 0 {
		return errcode.Invalid(errcode.Filter, PatternsField, "%s", mistakes[0])
	}
	return nil
}

// Destroys reports whether a sync removes files from its source, or deletes files at its destination.
func (s *Spec) Destroys() bool { return s.RemoveSource || s.Delete != "" }

// MovesFolderItself reports whether a move takes its source folder, as opposed to files in it. SRC/. and a
// filter name the files. The argument url is the source, with its final dot if it had one.
func (s *Spec) MovesFolderItself(url string) bool {
	return s.RemoveSourceDirs && !s.Filter.Restricts() && path.Base(url) != "."
}
