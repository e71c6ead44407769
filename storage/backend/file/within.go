package file

import (
	"path/filepath"
	"slices"
	"strings"
)

// Within returns a variant of the store that accepts only names below roots. It also refuses names
// that lead into the excluded folders, even through symbolic links. Without roots, no name is
// allowed. All paths must be absolute and clean.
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

// isExcluded reports whether a path is an excluded folder or leads into one.
func (o *Backend) isExcluded(path string) bool {
	if len(o.excluded) == 0 {
		return false
	}
	resolved, err := realPath(path)
	if err != nil { // the last element may be a link that cannot be followed, but can be replaced
		resolved, _ = realPath(filepath.Dir(path))
	}
	return slices.ContainsFunc(o.excluded, func(folder string) bool {
		return strings.HasPrefix(path+"/", folder+"/") || strings.HasPrefix(resolved+"/", folder+"/")
	})
}
