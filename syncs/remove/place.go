package remove

import (
	"slices"
	"strings"

	"godwit/storage/backend"
	"godwit/syncs/filetree"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/sasurl"
)

// checkRemoves rejects a location that does not support removal, or that a server may resolve to a different location.
func checkRemoves(at backend.Location) error {
	if signed, ok := sasurl.Parse(at.URL()); ok {
		return errcode.Errorf(errcode.URLScheme, "removing files at a SAS URL requires a remote; %s", signed.Advice())
	}
	switch scheme := at.Scheme(); {
	case !scheme.Removes:
		removes := func(s place.Scheme) bool { return s.Removes }
		return errcode.Errorf(errcode.URLScheme, "cannot remove files at %s URLs; use %s", scheme.Prefix(), place.Prefixes(removes))
	case scheme.HasBuckets() && slices.Contains(strings.Split(at.Path(), "/"), ".."):
		return errcode.Errorf(errcode.PathEscape, `cannot remove a key that contains "..": some servers would remove a different object`)
	case scheme.ServesFiles() && at.IsFolder() && filetree.LeavesName(at.Path()):
		return filetree.ErrLeavesName()
	case scheme.HasHost() && strings.HasSuffix(at.Path(), "//"): // often an empty variable; would also follow a symlink
		return errcode.Errorf(errcode.PathInvalid, "path ends in two slashes; check for a missing name between them")
	}
	return nil
}

// newTree returns the tree for a location, after applying the access rules. spec supplies the listing options.
func newTree(backends *backend.Resolver, at backend.Location, spec *plan.Spec) (*filetree.Tree, error) {
	return filetree.New(backends, at, filetree.Options{
		Follow:      !at.IsFolder(), // a single file may be below a symlink
		SortFirst:   spec.SortFirst,
		Connections: spec.Template.Connections,
	})
}
