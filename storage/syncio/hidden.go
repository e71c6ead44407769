package syncio

import (
	"strings"

	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/syncs"
)

// hiddenIn returns a function that reports whether a path below a folder belongs to the node. The
// result may be nil.
func hiddenIn(backends *backend.Resolver, folder string, followLinks bool) func(path string) bool {
	switch {
	case followLinks && backends.Rules != nil: // any path may lead there
		return func(path string) bool { return backends.Rules(place.BelowURL(folder, path)) != nil }
	case backends.Hidden != nil:
		return backends.Hidden(folder)
	}
	return nil
}

// HidesSource reports whether [Syncer.ListSource] omits a path because it belongs to the node or to
// another namespace.
func (s *Syncer) HidesSource(path string) bool { return s.source.hiddenPart(path) != "" }

// guardWrites wraps yield to withhold the source files whose copies would be written among the
// node's own files. In their place it yields a folder error: an entry with an error for the protected path.
func (s *Syncer) guardWrites(yield func(syncs.File) bool) func(syncs.File) bool {
	reported := ""
	return func(f syncs.File) bool {
		own := s.destination.hiddenPart(f.Path)
		if own == "" && s.backup != nil {
			own = s.backup.hiddenPart(f.Path)
		}
		switch {
		case own == "":
			return yield(f)
		case own == reported || !s.rules.Filter.SelectsPath(f.Path):
			return true
		}
		reported = own
		return yield(syncs.File{
			Path: own,
			Err:  errcode.Errorf(errcode.PathDenied, "this path of the destination has the state or the keys of godwit, or belongs to another namespace; exclude the path"),
		})
	}
}

// hiddenPart returns the shortest prefix of path that belongs to the node itself, with a final
// slash. It returns "" if there is none.
func (x *end) hiddenPart(path string) string {
	if x.hidden == nil || path == "" {
		return ""
	}
	for i := range len(path) {
		if path[i] == '/' && x.hidden(path[:i+1]) {
			return path[:i+1]
		}
	}
	if x.hidden(path) {
		return strings.TrimSuffix(path, "/") + "/"
	}
	return ""
}

// checkDispensable refuses to remove or replace a symbolic link that the node needs.
func (x *end) checkDispensable(path string) error {
	if x.needsLink != nil && x.needsLink(x.at(path).Path()) {
		return errcode.Errorf(errcode.PathDenied,
			"godwit reaches its state, its keys or another namespace through this symbolic link; leave it in place")
	}
	return nil
}
