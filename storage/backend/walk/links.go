package walk

import (
	"context"
	"path"
	"strings"

	"godwit/storage/backend"
)

// Links resolves the symlinks in a [Tree]. Paths are relative to the listed folder. Its functions are never called
// while ReadDir is running for the same folder, so both can use the same connection.
type Links struct {
	// Stat returns information about a symlink's target. It returns a permanent error if the symlink is broken.
	Stat func(ctx context.Context, path string) (backend.Info, error)
	// RealPath returns the absolute path with symlinks resolved, or "" if the backend cannot determine it.
	RealPath func(ctx context.Context, path string) (string, error)
}

// mayFollow reports whether entry is a symlink that the listing should replace with its target, if the target is
// reachable.
func (w *walker) mayFollow(entry item) bool {
	return entry.Link && !entry.Unsafe && w.opts.FollowLinks && w.Links != nil
}

// follow returns the target of a symlink in dir, under the symlink's name. If the symlink cannot be followed, it
// returns the symlink itself.
func (w *walker) follow(ctx context.Context, dir string, link item) (item, error) {
	target, err := w.Links.Stat(ctx, link.Path)
	switch {
	case concernsFolder(err):
		link.Unfollowed = !backend.IsMissing(err)
		return link, nil
	case err != nil:
		return link, err
	}
	at, err := w.locate(ctx, dir, link, target.Dir)
	if err != nil || at == loop {
		return link, err
	}
	if at == outside || w.refuses(link.Path) {
		link.Unfollowed = true
		return link, nil
	}
	target.Path = link.Path
	if target.Dir {
		w.followed.Store(link.Path+"/", true)
		return asFolder(item{Info: target}), nil
	}
	return item{Info: target}, nil
}

func (w *walker) refuses(path string) bool {
	return w.opts.Unfollowed != nil && w.opts.Unfollowed(path)
}

// position is where a symlink leads.
type position int

const (
	allowed position = iota
	// outside is a target that the listing must not include.
	outside
	// loop is a folder that contains the symlink.
	loop
)

// locate finds out where a symlink leads. If the server does not reveal the target, only the server's own access rules
// apply, and [walker.checkLoop] detects loops.
func (w *walker) locate(ctx context.Context, dir string, link item, isFolder bool) (position, error) {
	if w.opts.FollowOutside && !isFolder && w.opts.Avoided == "" {
		return allowed, nil
	}
	target, err := w.realTarget(ctx, dir, link)
	if err != nil || target == "" {
		return allowed, err
	}
	if avoided := w.opts.Avoided; avoided != "" && overlap(avoided, target) {
		return outside, nil
	}
	for passed := ""; ; {
		folder, err := w.Links.RealPath(ctx, passed)
		switch {
		case err != nil:
			return outside, err
		case folder == "":
		case passed == "" && !w.opts.FollowOutside && !contains(folder, target):
			return outside, nil
		case contains(target, folder):
			return loop, nil
		}
		if passed == dir || !isFolder {
			return allowed, nil
		}
		next, _, _ := strings.Cut(dir[len(passed):], "/")
		passed += next + "/"
	}
}

// overlap reports whether one path contains the other.
func overlap(a, b string) bool { return contains(a, b) || contains(b, a) }

// realTarget returns the absolute path of a symlink's target, or "". FTP can resolve only folder paths, so it falls
// back to the link target included in many listings.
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

// asFolder returns entry marked as a folder, with a trailing slash and an unknown size.
func asFolder(entry item) item {
	entry.Dir = true
	entry.Path += "/"
	entry.Size = unknownSize
	return entry
}
