package filetree

import (
	"os"
	"strings"

	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// HiddenIn returns a function that reports whether a path below a folder belongs to the node. The
// result may be nil.
func HiddenIn(backends *backend.Resolver, folder string, followLinks bool) func(path string) bool {
	var hidden func(path string) bool
	if backends.Hidden != nil {
		hidden = backends.Hidden(folder)
	}
	if !followLinks || backends.Rules == nil {
		return hidden
	}
	// Any path may lead to the node's files. A link that the rules refuse is listed as a link, or a run would
	// leave it out in silence.
	refused := RefusedIn(backends, folder)
	return func(path string) bool {
		return (hidden != nil && hidden(path)) || (refused(path) && !isLink(place.BelowURL(folder, path)))
	}
}

// RefusedIn returns a function that reports whether the access rules refuse a path below a folder.
func RefusedIn(backends *backend.Resolver, folder string) func(path string) bool {
	return func(path string) bool {
		return backends.Rules != nil && backends.Rules(place.BelowURL(folder, path)) != nil
	}
}

// isLink reports whether a URL is that of a local symbolic link.
func isLink(url string) bool {
	at := place.Of(url)
	if !at.Scheme().IsLocal() || at.IsFolder() {
		return false
	}
	_, err := os.Readlink(at.Path())
	return err == nil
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
			"symlink leads to godwit's state, its keys or another namespace; do not remove or replace it")
	}
	return nil
}
