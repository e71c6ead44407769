package filetree

import (
	"strings"

	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// RefusedIn returns a function that reports whether the access rules deny a path below a folder.
func RefusedIn(backends *backend.Resolver, folder string) func(path string) bool {
	return func(path string) bool {
		return backends.Rules != nil && backends.Rules(place.BelowURL(folder, path)) != nil
	}
}

// HiddenPart returns the shortest prefix of path that is internal to the node, with a trailing slash, or "" if there is
// none.
func (t *Tree) HiddenPart(path string) string {
	if t.Hidden == nil || path == "" {
		return ""
	}
	for i := range len(path) {
		if path[i] == '/' && t.Hidden(path[:i+1]) {
			return path[:i+1]
		}
	}
	if t.Hidden(path) {
		return strings.TrimSuffix(path, "/") + "/"
	}
	return ""
}

// CheckDispensable returns an error if path is a symlink that the node depends on, and therefore must not be removed or
// replaced.
func (t *Tree) CheckDispensable(path string) error {
	needsLink := t.backends.NeedsLink
	if t.Local != nil && needsLink != nil && needsLink(t.At(path).Path()) {
		return errcode.Errorf(errcode.PathDenied,
			"symlink leads to godwit's state, its keys or another namespace; do not remove or replace it")
	}
	return nil
}
