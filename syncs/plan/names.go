package plan

import (
	"cmp"
	"slices"
	"strings"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/sasurl"
)

const (
	// maxName is the longest name in a folder, in bytes.
	maxName = 255
	// maxMarker is the largest size in bytes of an object that only marks a folder.
	maxMarker = 1024
)

// CheckPath refuses a relative path that could leave its folder, or that no folder can have.
func CheckPath(path string) *errcode.Error { return checkAt(place.Scheme{}, path) }

// checkAt returns why a place of a scheme cannot have a file with a relative path, or nil. Only in a
// bucket can a path have an empty name, as "a//b" and "/b" do.
func checkAt(scheme place.Scheme, path string) *errcode.Error {
	for name := range strings.SplitSeq(path, "/") {
		switch {
		case name == "..":
			return errcode.Errorf(errcode.PathEscape, `the path contains ".."`)
		case name == "." || (name == "" && !scheme.HasBuckets()):
			return errcode.Errorf(errcode.PathInvalid, `the path is absolute or contains an empty name or "."`)
		}
	}
	if strings.HasSuffix(path, "/") {
		return errcode.Errorf(errcode.PathInvalid, "the key ends in a slash like that of a folder, but the object has content")
	}
	if why := cmp.Or(scheme.RefusesName(path), scheme.MayGarbleName(path)); why != "" {
		return errcode.Errorf(errcode.PathInvalid, "%s; rename or exclude the file", why)
	}
	return nil
}

// CheckPath returns why a file of the source cannot be copied under its path, or nil.
func (r *Rules) CheckPath(path string) *errcode.Error {
	if !r.SourceScheme.HasBuckets() {
		if err := CheckPath(path); err != nil {
			// No folder can have such a file, so the listing may be wrong. The error lacks the reason
			// Misnamed, and therefore holds back the deletions.
			return err
		}
	}
	err := checkAt(r.SourceScheme, path)
	if err == nil {
		err = checkAt(r.DestinationScheme, path)
	}
	if err == nil && r.DestinationScheme.ChangesNames && sasurl.NameProblem(path) != "" {
		err = errcode.Errorf(errcode.PathInvalid, "%s", sasurl.NameProblem(path))
	}
	tooLong := func(name string) bool { return len(name) > maxName }
	if err == nil && r.Folders && tooLong(path) && slices.ContainsFunc(strings.Split(path, "/"), tooLong) {
		err = errcode.Errorf(errcode.PathInvalid, "the path contains a name of more than %d bytes", maxName)
	}
	if err != nil {
		err.Reason = errcode.Misnamed
	}
	return err
}

// SourceMayHave reports whether the source can be asked for a file with a path.
func (r *Rules) SourceMayHave(path string) bool { return checkAt(r.SourceScheme, path) == nil }

// IsMarker reports whether an object only marks a folder. Some programs store a few bytes
// in such objects.
func IsMarker(scheme place.Scheme, path string, size int64) bool {
	return scheme.HasBuckets() && strings.HasSuffix(path, "/") && size <= maxMarker
}

// notInXML reports whether XML 1.0 cannot represent a character.
func notInXML(r rune) bool {
	return (r < ' ' && r != '\t' && r != '\n' && r != '\r') || r == 0xFFFE || r == 0xFFFF
}

// Misnamed reports whether the entry has failed because one of the two places cannot have its name, and no
// deletion can lose its content. Every run fails it again, so it does not hold back the deletions.
func (e *Entry) Misnamed() bool {
	return e.Action == NoAction && e.Outcome == Failed && e.Err != nil && e.Err.Reason == errcode.Misnamed
}
