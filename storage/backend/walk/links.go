package walk

import (
	"context"
	"path"
	"strings"

	"godwit/storage/backend"
)

// Links tells where the symbolic links of a [Tree] lead. Paths are relative to the listed folder. No call is made
// during a call of ReadDir for the same folder, so one connection serves both.
type Links struct {
	// Stat describes the target of a link. If the link is broken, the error is not temporary.
	Stat func(ctx context.Context, path string) (backend.Info, error)
	// RealPath returns the absolute path without links, or "" if the place does not tell.
	RealPath func(ctx context.Context, path string) (string, error)
}

// mayFollow reports whether an entry is a link that the listing replaces with its target, if that can be reached.
func (w *walker) mayFollow(entry item) bool {
	return entry.Link && !entry.Unsafe && w.opts.FollowLinks && w.Links != nil
}

// follow returns the target of a link in the folder dir under the name of the link, or else the link itself.
func (w *walker) follow(ctx context.Context, dir string, link item) (item, error) {
	if w.opts.Unfollowed != nil && w.opts.Unfollowed(link.Path) {
		return link, nil
	}
	target, err := w.Links.Stat(ctx, link.Path)
	switch {
	case concernsFolder(err):
		return link, nil
	case err != nil:
		return link, err
	}
	if allowed, err := w.allowsTarget(ctx, dir, link, target.Dir); !allowed {
		return link, err
	}
	target.Path = link.Path
	if target.Dir {
		return asFolder(item{Info: target}), nil
	}
	return item{Info: target}, nil
}

// allowsTarget reports whether a link neither forms a loop nor leads out of the listed folder unasked. Where a
// server does not tell the target, its own rules are the only limit, and [walker.checkLoop] finds the loops.
func (w *walker) allowsTarget(ctx context.Context, dir string, link item, isFolder bool) (bool, error) {
	if w.opts.FollowOutside && !isFolder && w.opts.Avoided == "" {
		return true, nil
	}
	target, err := w.realTarget(ctx, dir, link)
	if err != nil || target == "" {
		return err == nil, err
	}
	if avoided := w.opts.Avoided; avoided != "" && (contains(avoided, target) || contains(target, avoided)) {
		return false, nil
	}
	for passed := ""; ; {
		folder, err := w.Links.RealPath(ctx, passed)
		switch {
		case err != nil:
			return false, err
		case folder == "":
		case passed == "" && !w.opts.FollowOutside && !contains(folder, target), contains(target, folder):
			return false, nil
		}
		if passed == dir || !isFolder {
			return true, nil
		}
		next, _, _ := strings.Cut(dir[len(passed):], "/")
		passed += next + "/"
	}
}

// realTarget returns the absolute path of a link's target, or "". FTP resolves only the paths of folders, but many
// listings have the text of a link.
func (w *walker) realTarget(ctx context.Context, dir string, link item) (string, error) {
	target, err := w.Links.RealPath(ctx, link.Path)
	switch {
	case err != nil, target != "", link.Target == "":
		return target, err
	case path.IsAbs(link.Target):
		return path.Clean(link.Target), nil
	}
	folder, err := w.Links.RealPath(ctx, dir)
	if folder == "" {
		return "", err
	}
	return path.Join(folder, link.Target), nil
}

// contains reports whether the absolute path inner is outer, or is below it.
func contains(outer, inner string) bool {
	return strings.HasPrefix(inner+"/", strings.TrimSuffix(outer, "/")+"/")
}

// asFolder returns an entry with the path and the size of a folder.
func asFolder(entry item) item {
	entry.Dir = true
	entry.Path += "/"
	entry.Size = unknownSize
	return entry
}
