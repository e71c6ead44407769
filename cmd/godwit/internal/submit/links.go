package submit

import (
	"maps"
	"os"
	"path/filepath"
	"slices"

	"godwit/transfer/place"
)

// maxLinks is the length of the longest chain of symbolic links that Linux follows.
const maxLinks = 40

// linksFirst divides transfers into rounds, so that a local symbolic link is moved before the link or the
// file to which it points. Without such links there is one round. With --detach and a server, nothing waits
// between the rounds.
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

// chainLength returns the number of symbolic links that lead from a path to its file.
func chainLength(path string) int {
	for n := range maxLinks {
		target, err := os.Readlink(path)
		if err != nil {
			return n
		}
		if !filepath.IsAbs(target) {
			folder, _ := filepath.Split(path)
			target = folder + target // cleaning would misread .. after a link to a folder
		}
		path = target
	}
	return maxLinks
}
