package remove

import (
	"context"
	"path"
	"slices"
	"strings"
	"time"

	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/syncs/filetree"
	"godwit/syncs/filter"
	"godwit/syncs/plan"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// planner selects from the listing of a folder.
type planner struct {
	tree             *filetree.Tree
	busy             retry.Policy
	filter, wildcard filter.Selection
	// now is the time from which ages count.
	now time.Time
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
func (p *planner) list(ctx context.Context, itself bool) error {
	tree := p.tree
	opts := tree.ListOptions()
	opts.Folders = p.folders
	opts.Probes = p.folders // one that a move has left would keep its folder
	opts.Skip = func(name string) bool {
		if tree.Hidden != nil && tree.Hidden(name) {
			return true
		}
		if !p.folders {
			return p.skipsFolder(name)
		}
		// An excluded folder keeps its parent, so it must be seen. In a bucket only its keys show it.
		parent, _ := path.Split(strings.TrimSuffix(name, "/"))
		return !tree.Scheme.HasBuckets() && p.skipsFolder(parent)
	}
	p.open = []openFolder{{wanted: itself, stays: !itself}}
	for info, failure := range filetree.Resuming(tree.Lister, p.busy).List(ctx, tree.Root, opts) {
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

func (p *planner) skipsFolder(name string) bool {
	return strings.HasSuffix(name, "/") && (p.filter.SkipsFolder(name) || p.wildcard.SkipsFolder(name))
}

// matchesFolder reports whether the wildcard matches a folder or one above it. As in a shell, a/* does not match a.
func (p *planner) matchesFolder(name string) bool {
	onlyFolders := func(pattern string) bool { return strings.HasSuffix(pattern, "/") }
	if !slices.ContainsFunc(p.wildcard.Include, onlyFolders) {
		name = strings.TrimSuffix(name, "/")
	}
	return p.wildcard.SelectsPath(name)
}

// add decides about one entry of the listing.
func (p *planner) add(ctx context.Context, info backend.Info, failure error) error {
	tree := p.tree
	if failure != nil && tree.Scheme.HasBuckets() && plan.CheckListed(tree.Scheme, info.Path) == nil {
		failure = nil // a key such as a//b is unsafe only as the name of a copy
	}
	selected := p.filter.SelectsPath(info.Path) && p.wildcard.SelectsPath(info.Path)
	switch {
	case failure == nil && info.Dir:
		_, unlimited := p.filter.WithinLimits(p.now, &content.Version{Size: content.UnknownSize})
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
func (p *planner) withinLimits(ctx context.Context, info backend.Info) (bool, error) {
	within, known := p.filter.WithinLimits(p.now, &content.Version{Size: info.Size, ModTime: info.ModTime, Precision: info.Precision})
	if known || info.Link || info.Special {
		return within && known, nil
	}
	exact, err := retry.Get(ctx, p.busy, func() (backend.Info, error) { return p.tree.Describe(ctx, info.Path) })
	if err != nil {
		return true, err
	}
	if within, known = p.filter.WithinLimits(p.now, new(p.tree.Version(exact))); !known {
		return true, errcode.Errorf(errcode.ListFailed, "cannot apply filter: server does not report exact sizes or times")
	}
	return within, nil
}

// note records in the innermost folder whether one of its entries is removed.
func (p *planner) note(removed bool) {
	switch last := len(p.open) - 1; {
	case last < 0:
	case removed:
		p.open[last].wanted = true
	default:
		p.open[last].stays = true
	}
}

// leave ends the innermost folder.
func (p *planner) leave() error {
	folder := p.open[len(p.open)-1]
	p.open = p.open[:len(p.open)-1]
	removed := folder.wanted && !folder.stays
	p.note(removed)
	if !removed {
		return nil
	}
	return p.send(backend.Info{Path: folder.path, Dir: true, Size: content.UnknownSize}, nil)
}
