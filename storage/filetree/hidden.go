package filetree

import (
	"strings"

	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// HiddenIn returns a function that reports whether a path below a folder belongs to the node. The
// result may be nil.
func HiddenIn(backends *backend.Resolver, folder string, followLinks bool) func(path string) bool {
	switch {
	case followLinks && backends.Rules != nil: // any path may lead there
		return func(path string) bool { return backends.Rules(place.BelowURL(folder, path)) != nil }
	case backends.Hidden != nil:
		return backends.Hidden(folder)
	}
	return nil
}

// HiddenPart returns the shortest prefix of path that belongs to the node itself, with a final
// slash. It returns "" if there is none.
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

// CheckDispensable refuses to remove or replace a symbolic link that the node needs.
func (t *Tree) CheckDispensable(path string) error {
	needsLink := t.backends.NeedsLink
	if t.Local != nil && needsLink != nil && needsLink(t.At(path).Path()) {
		return errcode.Errorf(errcode.PathDenied,
			"godwit reaches its state, its keys or another namespace through this symbolic link; leave it in place")
	}
	return nil
}
