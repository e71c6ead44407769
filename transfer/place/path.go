package place

import (
	"path"
	"slices"
	"strings"

	"godwit/transfer/errcode"
)

// Limits of a file path: Linux's PATH_MAX and NAME_MAX in bytes, and a depth that all tools can
// handle.
const (
	maxPath  = 4096
	maxName  = 255
	maxDepth = 255
)

// cleanPath returns an absolute path without empty and "." components; a folder's path keeps its trailing slash. Paths
// with "..", relative paths and paths from other operating systems fail with path.escape. Invalid file names fail with
// path.invalid.
func cleanPath(raw, field string) (string, *errcode.Error) {
	if !strings.HasPrefix(raw, "/") {
		return "", errcode.Invalid(errcode.PathEscape, field, "path must be absolute: file:///absolute/path")
	}
	if strings.Contains(raw, "..") && slices.Contains(strings.FieldsFunc(raw, separator), "..") {
		return "", errcode.Invalid(errcode.PathEscape, field, "path must not contain '..'")
	}
	if len(raw) > maxPath {
		return "", errcode.Invalid(errcode.PathInvalid, field, "path must not exceed %d bytes", maxPath)
	}
	clean := path.Clean(raw)
	if strings.Count(clean, "/") > maxDepth {
		return "", errcode.Invalid(errcode.PathInvalid, field, "path must not have more than %d components", maxDepth)
	}
	for name := range strings.SplitSeq(clean[1:], "/") {
		if why := nameTrouble(name); why != "" {
			return "", errcode.Invalid(errcode.PathInvalid, field, "path component %.80q %s", name, why)
		}
	}
	namesFolder := strings.HasSuffix(raw, "/") || strings.HasSuffix(raw, "/.")
	if clean != "/" && namesFolder {
		clean += "/"
	}
	return clean, nil
}

// IsName reports whether a path component names a file or folder: it is not empty, "." or "..".
func IsName(component string) bool { return component != "" && component != "." && component != ".." }

func separator(r rune) bool { return r == '/' || r == '\\' }

// nameTrouble returns the reason that name is not a valid file name, or "" if it is valid.
func nameTrouble(name string) string {
	switch {
	case len(name) > maxName:
		return "is longer than 255 bytes"
	case strings.Contains(name, "\x00"):
		return "contains a NUL byte"
	}
	return ""
}
