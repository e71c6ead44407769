package filetree

import (
	"os"
	"strings"

	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// HiddenIn returns a function that reports whether a path in a folder is one of the node's internal files, which must
// not be listed. The function may be nil.
func HiddenIn(backends *backend.Resolver, folder string, followLinks bool) func(path string) bool {
	var hidden func(path string) bool
	if backends.Hidden != nil {
		hidden = backends.Hidden(folder)
	}
	if !followLinks || backends.Rules == nil {
		return hidden
	}
	// When symlinks are followed, any path may lead to the node's internal files. A symlink whose target is denied by
	// the access rules is still listed, as a symlink, so that a run does not skip it silently.
	refused := RefusedIn(backends, folder)
	return func(path string) bool {
		return (hidden != nil && hidden(path)) || (refused(path) && !isLink(place.BelowURL(folder, path)))
	}
}

// RefusedIn returns a function that reports whether the access rules deny a path below a folder.
func RefusedIn(backends *backend.Resolver, folder string) func(path string) bool {
	return func(path string) bool {
		return backends.Rules != nil && backends.Rules(place.BelowURL(folder, path)) != nil
	}
}

// isLink reports whether url refers to a local symlink.
func isLink(url string) bool {
	at := place.Of(url)
	if !at.Scheme().IsLocal() || at.IsFolder() {
		return false
	}
	_, err := os.Readlink(at.Path())
	return err == nil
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
