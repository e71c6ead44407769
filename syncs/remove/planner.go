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

// planner selects the entries to remove from a folder listing.
type planner struct {
	tree             *filetree.Tree
	busy             retry.Policy
	filter, wildcard filter.Selection
	// now is the reference time for age filters.
	now time.Time
	// folders enables removing folders that become empty.
	folders bool
	send    func(backend.Info, error) error
	// open is the stack of the current entry's ancestor folders, outermost first.
	open []openFolder
}

// openFolder is a folder whose content is being listed.
type openFolder struct {
	path string
	// wanted is true if the folder is a candidate for removal, because it is selected or some of its entries are being
	// removed. stays is true if it must be kept anyway, for example because it will not be empty.
	wanted, stays bool
}

// list lists the folder and sends each selected entry. The folder itself is included if requested.
func (p *planner) list(ctx context.Context, itself bool) error {
	tree := p.tree
	opts := tree.ListOptions()
	opts.Folders = p.folders
	opts.Probes = p.folders // a probe file left by a move would block removing its folder
	opts.Skip = func(name string) bool {
		if tree.Hidden != nil && tree.Hidden(name) {
			return true
		}
		if !p.folders {
			return p.skipsFolder(name)
		}
		// Excluded folders must still appear in the listing, because they prevent removing their parent. Skip only
		// their subfolders. In a bucket, skip nothing, since a folder is visible only through the keys inside it.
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
	if !strings.HasSuffix(name, "/") {
		return false
	}
	return p.filter.SkipsFolder(name) || p.wildcard.SkipsFolder(name)
}

// matchesFolder reports whether the wildcard matches a folder or one of its ancestors. As in a shell, a/* does not
// match a.
func (p *planner) matchesFolder(name string) bool {
	onlyFolders := func(pattern string) bool { return strings.HasSuffix(pattern, "/") }
	if !slices.ContainsFunc(p.wildcard.Include, onlyFolders) {
		name = strings.TrimSuffix(name, "/")
	}
	return p.wildcard.SelectsPath(name)
}

// add handles one listing entry.
func (p *planner) add(ctx context.Context, info backend.Info, failure error) error {
	tree := p.tree
	if failure != nil && tree.Scheme.HasBuckets() && plan.CheckListed(tree.Scheme, info.Path) == nil {
		failure = nil // a key such as a//b is unsafe to copy, but safe to remove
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

// withinLimits applies the size and age limits. Unlike a sync, it rejects files whose size or age is unknown.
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

// note records whether an entry of the current folder is removed or kept, which determines whether the folder itself
// can be removed.
func (p *planner) note(removed bool) {
	switch last := len(p.open) - 1; {
	case last < 0:
	case removed:
		p.open[last].wanted = true
	default:
		p.open[last].stays = true
	}
}

// leave pops the current folder from the stack, and sends it if it should be removed.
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
