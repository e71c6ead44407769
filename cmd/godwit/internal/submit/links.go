package submit

import (
	"maps"
	"os"
	"path/filepath"
	"slices"

	"godwit/transfer/place"
)

// maxLinks is the maximum number of symlinks that Linux follows when resolving a path.
const maxLinks = 40

// linksFirst splits the transfers of a move into rounds that run one after another, so that a local symlink is moved
// before its target disappears. The order is not guaranteed if --detach is used with a server.
func linksFirst(all []*outcome) [][]*outcome {
	if !slices.ContainsFunc(all, func(o *outcome) bool { return o.want.Options.GetRemoveSource() }) {
		return [][]*outcome{all}
	}
	byLength := map[int][]*outcome{}
	for _, o := range all {
		length := 0
		if path, isFile := place.FilePath(o.want.Source); isFile && o.want.Options.GetRemoveSource() {
			length = chainLength(path)
		}
		byLength[length] = append(byLength[length], o)
	}
	var rounds [][]*outcome
	for _, length := range slices.Backward(slices.Sorted(maps.Keys(byLength))) {
		rounds = append(rounds, byLength[length])
	}
	return rounds
}

// chainLength returns the number of symlinks that must be followed to resolve path.
func chainLength(path string) int {
	for n := range maxLinks {
		target, err := os.Readlink(path)
		if err != nil {
			return n
		}
		if !filepath.IsAbs(target) {
			folder, _ := filepath.Split(path)
			target = folder + target // filepath.Join would mishandle ".." after a symlinked folder
		}
		path = target
	}
	return maxLinks
}
