package syncio

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"godwit/storage/filemove"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// OverlapCheck detects whether two of a run's folders are aliases of the same folder. It is not safe for concurrent
// use.
type OverlapCheck struct {
	*pair
	// Probe writes the temporary files that are used to detect aliased folders.
	Probe filemove.Probe
	// backup and archive may be nil.
	backup, archive *side
	// resolved is set once resolving symlinks on the server has ruled out an overlap. probed is set once a probe file
	// has ruled it out.
	resolved, probed bool
}

// Overlap returns the overlap check for the run's folders.
func (s *Syncer) Overlap() *OverlapCheck { return s.overlap }

// CheckApart returns an error if the source is an alias of its destination or archive folder. It writes and removes a
// small probe file, unless [New] has already ruled out an overlap.
func (o *OverlapCheck) CheckApart(ctx context.Context, guard Guard) error {
	ctx = guard.fence(ctx)
	if err := o.checkServerLinks(ctx); err != nil {
		return err
	}
	for _, x := range []*side{o.destination, o.archive} {
		if x == nil || !o.needsProbe(x) {
			continue
		}
		// Create the folder first with the source's mode. Writing the probe file would create it with the default mode.
		if err := x.prepareFolders(ctx, "", o.source, "", o.rules.Perms && x == o.destination); ifStopsRun(err) != nil {
			return err
		}
		other := o.targetIn(x, "")
		if x == o.destination {
			other.Header = placement(o.header)
		}
		check := o.Probe.CheckApart
		if x == o.archive {
			check = o.Probe.CheckArchive
		}
		if x == o.destination && o.spec.Nested() {
			check = o.Probe.CheckSubfolder
		}
		if err := check(ctx, o.source.movable(""), other); err != nil {
			return err
		}
	}
	return nil
}

// needsProbe reports whether only a probe file can show that x is not an alias of the source.
func (o *OverlapCheck) needsProbe(x *side) bool {
	if x.Local != nil && o.source.Local != nil {
		return false
	}
	return x != o.archive || o.pathInSource(o.archive) == ""
}

// CheckPage returns an error if the source and destination are on the same file server and overlap despite having
// different paths. For a sync that keeps its source, it is called before each batch of entries is executed. It may
// write and remove a small probe file.
func (o *OverlapCheck) CheckPage(ctx context.Context, guard Guard, entries []plan.Entry) error {
	acts := func(e plan.Entry) bool { return e.Action != plan.NoAction }
	if o.probed || !o.source.sharesServer(o.destination) || !slices.ContainsFunc(entries, acts) {
		return nil
	}
	mayDestroy := func(e plan.Entry) bool { return acts(e) && e.Destination != nil }
	if !slices.ContainsFunc(entries, mayDestroy) {
		return o.checkServerLinks(guard.fence(ctx))
	}
	err := o.CheckApart(ctx, guard)
	if errcode.Has(err, errcode.NotRemoved) { // a server may reject the probe file but accept the real files
		err = nil
	}
	o.probed = err == nil
	return err
}

// sharesServer reports whether two sides are on the same file server.
func (x *side) sharesServer(other *side) bool {
	onFileServers := x.Scheme.ServesFiles() && other.Scheme.ServesFiles()
	return onFileServers && x.Root.Host() == other.Root.Host()
}

// checkServerLinks rejects a destination or backup folder that overlaps the source through a symlink on their server.
func (o *OverlapCheck) checkServerLinks(ctx context.Context) error {
	if o.resolved || !o.source.sharesServer(o.destination) {
		return nil
	}
	from, err := filemove.RealPath(ctx, o.source.movable(""))
	if err != nil {
		return err
	}
	for _, x := range slices.Compact([]*side{o.destination, o.backup}) {
		if x == nil || from == "" {
			continue
		}
		if err := o.checkServerLink(ctx, from, x); err != nil {
			return err
		}
	}
	o.resolved = true
	return nil
}

// checkServerLink compares x with the source's real path. It confirms an overlap with a probe file, because two
// accounts may have different root folders.
func (o *OverlapCheck) checkServerLink(ctx context.Context, from string, x *side) error {
	to, err := filemove.RealPath(ctx, x.movable(""))
	if to == "" {
		return err
	}
	inSource, isInner := strings.CutPrefix(to, from)
	inOther, isOuter := strings.CutPrefix(from, to)
	switch {
	case x == o.destination && from != to && (inSource == o.spec.NestedDestination() || inOther == o.spec.NestedSource()):
		return nil
	case isInner:
		err = o.Probe.CheckSubfolder(ctx, o.source.movable(inSource), o.targetIn(x, ""))
	case isOuter:
		err = o.Probe.CheckSubfolder(ctx, o.source.movable(""), o.targetIn(x, inOther))
	}
	if errcode.Has(err, errcode.DestInvalid) || errcode.Has(err, errcode.NotRemoved) {
		return errOverlap(from, to)
	}
	return err
}

func errOverlap(a, b string) error {
	return errcode.Errorf(errcode.DestInvalid, "folders %s and %s overlap through a symlink or mount", a, b)
}

// separateFolders excludes any of the sync's folders that is nested in another from the outer one, so that nothing in
// it is listed or written through the outer folder. It rejects any other overlap between local folders.
func (s *Syncer) separateFolders() error {
	if folder := s.spec.NestedDestination(); folder != "" {
		s.source.hide(func(path string) bool { return strings.HasPrefix(path, folder) })
	}
	for _, folder := range []string{s.spec.NestedSource(), s.spec.NestedBackups()} {
		if folder != "" {
			s.destination.hide(func(path string) bool { return plan.MayEnter(path, folder) })
		}
	}
	if s.destination.hasSubfolder(s.backup, s.spec.NestedBackups()) {
		return cmp.Or(s.checkLocalFolders(nil), checkApart(s.source, s.backup))
	}
	return s.checkLocalFolders(s.backup)
}

// hide excludes from x the paths for which hides returns true, in the same way as the node's internal files.
func (x *side) hide(hides func(path string) bool) {
	hidden := x.Hidden
	x.Hidden = func(path string) bool { return hides(path) || (hidden != nil && hidden(path)) }
}

// checkLocalFolders calls checkApart for the source, the destination and other, which may be nil.
func (p *pair) checkLocalFolders(other *side) error {
	if p.destination.hasSubfolder(p.source, p.spec.NestedSource()) {
		return checkApart(p.destination, other)
	}
	if p.source.hasSubfolder(p.destination, p.spec.NestedDestination()) {
		return checkApart(p.source, other)
	}
	return checkApart(p.source, p.destination, other)
}

// hasSubfolder reports whether inner is really at path below x, and is not redirected by a symlink or mount.
func (x *side) hasSubfolder(inner *side, path string) bool {
	return path != "" && inner.RealPath+"/" == x.RealPath+"/"+path && !contains(inner.RealPath, x.RealPath)
}

// checkApart rejects local folders that overlap in a way that their URLs do not reveal: through a symlink, a bind mount
// or a case-insensitive file system. With such folders, a sync would replace or delete its own source files.
func checkApart(ends ...*side) error {
	var folders []string
	for _, x := range ends {
		if x == nil || x.Local == nil {
			continue
		}
		folder := cmp.Or(x.RealPath, "/")
		for _, other := range folders {
			if contains(folder, other) || contains(other, folder) {
				return errOverlap(other, folder)
			}
		}
		folders = append(folders, folder)
	}
	return nil
}

// contains reports whether the folder inner is outer or is below it. Neither path may contain symlinks.
func contains(outer, inner string) bool {
	outerInfo, _ := os.Stat(outer) // nil for a folder that does not exist yet
	for at := inner; ; at = filepath.Dir(at) {
		if info, err := os.Stat(at); at == outer || (err == nil && os.SameFile(info, outerInfo)) {
			return true
		}
		if at == filepath.Dir(at) {
			return false
		}
	}
}
