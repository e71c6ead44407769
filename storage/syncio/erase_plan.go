package syncio

import (
	"context"
	"errors"
	"path"
	"slices"
	"strings"

	"godwit/storage/backend"
	"godwit/storage/backend/walk"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/syncs"
)

// Erasure describes the files that a user wants to remove.
type Erasure struct {
	At backend.Location
	// Spec has the filter and the options of the listing.
	Spec syncs.Spec
	// Wildcard is a second filter. If it has any setting, At is a folder.
	Wildcard syncs.Filter
	// Recursive allows At to be a folder, and includes the folders that become empty.
	Recursive bool
}

// Plan passes to send what [Erase] has to remove, each folder after its content, and changes nothing.
// The place itself has the path "". An entry with an error cannot be removed.
func (r Erasure) Plan(ctx context.Context, backends *backend.Resolver, send func(backend.Info, error) error) error {
	if err := checkRemoves(r.At); err != nil {
		return err
	}
	if r.Recursive || r.Wildcard.Restricts() {
		if err := checkRemoves(asFolder(r.At)); err != nil {
			return err
		}
	}
	s, err := newDirect(backends, asFolder(r.At), asFolder(r.At), r.Spec)
	if err != nil {
		return err
	}
	p := &erasePlan{Syncer: s, wildcard: r.Wildcard.Compile(), folders: r.Recursive, send: send}
	if e := p.wildcard.Err(); e != nil {
		return e
	}
	if r.Wildcard.Restricts() {
		if err := s.checkErasure(ctx); err != nil {
			return err
		}
		return p.list(ctx, false)
	}
	info, isRoot, err := r.lookUp(ctx, backends, s.source)
	if err == nil && info.Dir {
		err = s.checkErasure(ctx)
	}
	switch {
	case isMissing(err) && !errors.Is(err, backend.ErrNoBucket):
		return errcode.Errorf(errcode.SourceMissing, "there is no such file or folder")
	case err != nil:
		return err
	case info.Dir && !r.Recursive:
		for first, err := range s.source.lister.List(ctx, s.source.folder, backend.ListOptions{}) {
			if err != nil && first.Path == "" { // only the URL has said that it is a folder
				return err
			}
			break
		}
		return errcode.Errorf(errcode.PathInvalid, "this is a folder; remove it and its content with -r")
	case info.Dir:
		return p.list(ctx, !isRoot && !r.Spec.Filter.Restricts())
	case r.At.IsFolder():
		return errcode.Errorf(errcode.PathInvalid, "this is a file or a symbolic link, not a folder; to remove it, omit the final slash")
	case r.Spec.Filter.Restricts():
		return errcode.Invalid(errcode.Filter, "filter", "a filter selects among the files of a folder, but this is a file or a symbolic link; "+
			"omit the filter, or name the folder and add -r --include /NAME")
	}
	info.Path = ""
	return send(info, nil)
}

// lookUp describes the place, which x has as a folder, without following a link. A root is a folder
// that can only be emptied: a bucket, a file root, or the top of a remote or a server.
func (r Erasure) lookUp(ctx context.Context, backends *backend.Resolver, x *end) (info backend.Info, isRoot bool, err error) {
	folder := backend.Info{Dir: true}
	named := withoutSlash(r.At)
	switch {
	case isTop(ctx, backends, x.folder):
		return folder, true, nil
	case x.local != nil:
		info, err = x.wholeLocal.Lstat(ctx, named)
		return info, false, err
	case x.scheme.HasBuckets():
		if !r.Recursive && !r.At.IsFolder() { // an object may have the name of a folder
			if info, err = x.backend.Stat(ctx, named); !isMissing(err) {
				return info, false, err
			}
		}
		info, err = walk.Describe(ctx, backends, r.At, backend.ListOptions{})
		return info, false, err
	}

	if entry, listed, err := x.entryInParent(ctx); listed || err != nil {
		return entry, false, err
	}
	info, err = walk.Describe(ctx, backends, r.At, backend.ListOptions{})
	if err == nil && info.Dir && !r.At.IsFolder() {
		err = errcode.Errorf(errcode.PathInvalid,
			"the server does not list this folder, so it may be a symbolic link; to remove its content anyway, add a final slash")
	}
	return info, false, err
}

// entryInParent returns the folder as the listing of its parent shows it. On a server, only that listing
// tells a link from its target. A parent that must not be listed is no error.
func (x *end) entryInParent(ctx context.Context) (entry backend.Info, listed bool, err error) {
	parentURL, _ := place.ParentURL(strings.TrimRight(x.folder.URL(), "/"))
	parent := x.folder
	parent.Place = place.Of(parentURL)
	name := path.Base(x.folder.Path())
	others := func(entry string) bool { return entry != name && entry != name+"/" }
	for entry, err := range x.lister.List(ctx, parent, backend.ListOptions{Skip: others}) {
		if !others(entry.Path) || (err != nil && !isRefused(err)) {
			return entry, err == nil, err
		}
	}
	return backend.Info{}, false, nil
}

// isTop reports whether a permitted folder is a bucket, a file root, or the top of a server or of its remote.
func isTop(ctx context.Context, backends *backend.Resolver, folder backend.Location) bool {
	if _, hasParent := place.ParentURL(folder.URL()); !hasParent || (folder.Scheme().SSH && folder.Path() == "/~/") {
		return true
	}
	if folder.Account.Remote != "" {
		r, err := backends.Remotes.Cached(ctx, folder.Account.Remote)
		if err == nil && r.Root == folder.URL() {
			return true
		}
	}
	return backends.Rules != nil && backends.Rules(withoutSlash(folder).URL()) != nil
}

// erasePlan selects from the listing of a folder.
type erasePlan struct {
	*Syncer
	wildcard syncs.Selection
	// folders includes the folders that become empty.
	folders bool
	send    func(backend.Info, error) error
	// open has the folders above the current entry, from the outermost.
	open []openFolder
}

// openFolder is a folder whose content is being listed.
type openFolder struct {
	path string
	// wanted means that the folder is selected or loses an entry, and stays that it keeps an entry.
	wanted, stays bool
}

// list sends the selected content of the folder, and with itself also the folder.
func (p *erasePlan) list(ctx context.Context, itself bool) error {
	x := p.source
	opts := x.treeOptions()
	opts.Folders = p.folders
	opts.Skip = func(name string) bool {
		if x.hidden != nil && x.hidden(name) {
			return true
		}
		if !p.folders {
			return p.skipsFolder(name)
		}
		// An excluded folder keeps its parent, so it must be seen. In a bucket only its keys show it.
		parent, _ := path.Split(strings.TrimSuffix(name, "/"))
		return !x.scheme.HasBuckets() && p.skipsFolder(parent)
	}
	p.open = []openFolder{{wanted: itself, stays: !itself}}
	for info, failure := range x.lister.List(ctx, x.folder, opts) {
		if failure != nil && info.Path == "" {
			return failure
		}
		for !strings.HasPrefix(info.Path, p.open[len(p.open)-1].path) {
			if err := p.leave(); err != nil {
				return err
			}
		}
		if err := p.add(ctx, info, failure); err != nil {
			return err
		}
	}
	for len(p.open) > 0 {
		if err := p.leave(); err != nil {
			return err
		}
	}
	return nil
}

func (p *erasePlan) skipsFolder(name string) bool {
	return strings.HasSuffix(name, "/") && (p.rules.Filter.SkipsFolder(name) || p.wildcard.SkipsFolder(name))
}

// matchesFolder reports whether the wildcard matches a folder or one above it. As in a shell, a/* does not match a.
func (p *erasePlan) matchesFolder(name string) bool {
	onlyFolders := func(pattern string) bool { return strings.HasSuffix(pattern, "/") }
	if !slices.ContainsFunc(p.wildcard.Include, onlyFolders) {
		name = strings.TrimSuffix(name, "/")
	}
	return p.wildcard.SelectsPath(name)
}

// add decides about one entry of the listing.
func (p *erasePlan) add(ctx context.Context, info backend.Info, failure error) error {
	x := p.source
	if failure != nil && x.scheme.HasBuckets() && syncs.CheckListed(x.scheme, info.Path) == nil {
		failure = nil // a key such as a//b is unsafe only as the name of a copy
	}
	selected := p.rules.Filter.SelectsPath(info.Path) && p.wildcard.SelectsPath(info.Path)
	switch {
	case failure == nil && info.Dir:
		_, unlimited := p.rules.WithinLimits(&content.Version{Size: content.UnknownSize})
		p.open = append(p.open, openFolder{path: info.Path, wanted: selected && unlimited, stays: !p.matchesFolder(info.Path)})
		return nil
	case failure != nil && strings.HasSuffix(info.Path, "/"):
		selected = !p.skipsFolder(info.Path)
	case failure == nil && selected:
		selected, failure = p.withinLimits(ctx, info)
	}
	p.note(selected && failure == nil)
	if !selected {
		return nil
	}
	return p.send(info, failure)
}

// withinLimits applies the limits of size and age. Unlike in a sync, an unknown value does not pass.
func (p *erasePlan) withinLimits(ctx context.Context, info backend.Info) (bool, error) {
	within, known := p.rules.WithinLimits(&content.Version{Size: info.Size, ModTime: info.ModTime, Precision: info.Precision})
	if known || info.Link || info.Special {
		return within && known, nil
	}
	info, err := p.source.describe(ctx, info.Path)
	if err != nil {
		return true, err
	}
	if within, known = p.rules.WithinLimits(new(p.source.version(info))); !known {
		return true, errcode.Errorf(errcode.ListFailed, "the server does not report the exact size or time that the filter needs")
	}
	return within, nil
}

// note records in the innermost folder whether one of its entries is removed.
func (p *erasePlan) note(removed bool) {
	switch last := len(p.open) - 1; {
	case last < 0:
	case removed:
		p.open[last].wanted = true
	default:
		p.open[last].stays = true
	}
}

// leave ends the innermost folder.
func (p *erasePlan) leave() error {
	folder := p.open[len(p.open)-1]
	p.open = p.open[:len(p.open)-1]
	removed := folder.wanted && !folder.stays
	p.note(removed)
	if !removed {
		return nil
	}
	return p.send(backend.Info{Path: folder.path, Dir: true, Size: content.UnknownSize}, nil)
}
