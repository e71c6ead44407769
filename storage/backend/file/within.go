package file

import (
	"path/filepath"
	"slices"
	"strings"
)

// Within returns a copy of o that accepts only paths under roots. It also rejects paths in the excluded folders, even
// if they are reached through symlinks. If roots is empty, no path is allowed. All paths must be absolute and clean.
func (o *Backend) Within(roots, excluded []string) *Backend {
	other := *o
	other.roots = append([]string{}, roots...)
	other.excluded = slices.Clone(excluded)
	other.folders = newFolders()
	for _, folder := range excluded {
		if resolved, err := realPath(folder); err == nil && resolved != folder {
			other.excluded = append(other.excluded, resolved)
		}
	}
	return &other
}

// isExcluded reports whether path is in an excluded folder, directly or through symlinks.
func (o *Backend) isExcluded(path string) bool {
	if len(o.excluded) == 0 {
		return false
	}
	resolved, err := realPath(path)
	if err != nil { // the last element may be a broken symlink, which can still be replaced
		resolved, _ = realPath(filepath.Dir(path))
	}
	return slices.ContainsFunc(o.excluded, func(folder string) bool {
		return strings.HasPrefix(path+"/", folder+"/") || strings.HasPrefix(resolved+"/", folder+"/")
	})
}
