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
	// maxName is the maximum length of a file name in bytes.
	maxName = 255
	// maxPlaceholderSize is the maximum size in bytes of an object that represents a folder in a bucket.
	maxPlaceholderSize = 1024
)

// CheckPath returns an error if a relative path is invalid or escapes its folder.
func CheckPath(path string) *errcode.Error { return checkPathFor(place.Scheme{}, path) }

// checkPathFor returns an error if a relative path is not valid for scheme. Empty components, as in "a//b" and "/b", are allowed
// only in buckets.
func checkPathFor(scheme place.Scheme, path string) *errcode.Error {
	for name := range strings.SplitSeq(path, "/") {
		switch {
		case name == "..":
			return errcode.Errorf(errcode.PathEscape, `path contains ".."`)
		case name == "." || (name == "" && !scheme.HasBuckets()):
			return errcode.Errorf(errcode.PathInvalid, `path is absolute or contains an empty or "." component`)
		}
	}
	if strings.HasSuffix(path, "/") {
		return errcode.Errorf(errcode.PathInvalid, "object key ends in a slash, but the object is not empty")
	}
	if why := cmp.Or(scheme.RefusesName(path), scheme.MayGarbleName(path)); why != "" {
		return errcode.Errorf(errcode.PathInvalid, "%s; rename or exclude the file", why)
	}
	return nil
}

// CheckPath returns an error if a source file cannot be copied to the given path.
func (r *Rules) CheckPath(path string) *errcode.Error {
	if !r.SourceScheme.HasBuckets() {
		if err := CheckPath(path); err != nil {
			// No file system allows this path, so the listing may be corrupt. Return a regular error so that nothing is deleted.
			return err
		}
	}
	err := checkPathFor(r.SourceScheme, path)
	if err == nil {
		err = checkPathFor(r.DestinationScheme, path)
	}
	if err == nil && r.DestinationScheme.ChangesNames && sasurl.NameProblem(path) != "" {
		err = errcode.Errorf(errcode.PathInvalid, "%s", sasurl.NameProblem(path))
	}
	tooLong := func(name string) bool { return len(name) > maxName }
	if err == nil && r.Folders && tooLong(path) && slices.ContainsFunc(strings.Split(path, "/"), tooLong) {
		err = errcode.Errorf(errcode.PathInvalid, "path component exceeds %d bytes", maxName)
	}
	if err != nil {
		err.Reason = errcode.Misnamed
	}
	return err
}

// SourceMayHave reports whether path is a valid file name for the source's storage type.
func (r *Rules) SourceMayHave(path string) bool { return checkPathFor(r.SourceScheme, path) == nil }

// IsMarker reports whether an object is a folder placeholder. Some programs store a few bytes in such
// objects.
func IsMarker(scheme place.Scheme, path string, size int64) bool {
	return scheme.HasBuckets() && strings.HasSuffix(path, "/") && size <= maxPlaceholderSize
}

// notInXML reports whether XML 1.0 cannot represent a character.
func notInXML(r rune) bool {
	switch r {
	case '\t', '\n', '\r':
		return false
	case 0xFFFE, 0xFFFF:
		return true
	}
	return r < ' '
}

// Misnamed reports whether e failed because its name is invalid. Such a file fails in every run, so it does not block deletions.
func (e *Entry) Misnamed() bool {
	return e.hasFailure() && e.Err.Reason == errcode.Misnamed
}
