package fileserver

import (
	"io/fs"

	"godwit/transfer/errcode"
)

// OthersRead is the mode bits that let the group and other users read a file.
const OthersRead fs.FileMode = 0o044

// Exposes reports whether mode lets more users read a file than limit does. It returns false if either is 0, which means
// unknown.
func Exposes(mode, limit fs.FileMode) bool { return limit != 0 && mode&^limit&OthersRead != 0 }

// CannotRestrict returns the error for a new file that would be more readable than the existing file that it replaces or
// backs up, whose mode is given.
func CannotRestrict(mode fs.FileMode) *errcode.Error {
	return errcode.Errorf(errcode.Status, "server cannot give a new file the permissions of the existing one (%03o), "+
		"so more users could read it; remove the existing file first, or "+UseInPlace, mode)
}
