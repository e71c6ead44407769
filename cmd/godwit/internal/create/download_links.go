package create

import (
	"strings"

	"godwit/internal/abspath"
	"godwit/transfer/place"
)

// checkLinkedFolders returns an error if different URLs would be downloaded to the same local file through a symlinked
// folder.
func (dl *downloader) checkLinkedFolders(all []*file) error {
	if !dl.local() {
		return nil
	}
	resolved := map[string]string{}
	names := map[string]int{}
	for f := range dl.checks.each(all) {
		folder, _ := place.ParentURL(f.request.Destination())
		if _, known := resolved[folder]; known {
			continue
		}
		if path, isLocal := place.FilePath(folder); isLocal {
			resolved[folder] = abspath.Resolve(path)
			names[resolved[folder]]++
		}
	}
	if len(names) == len(resolved) { // no two paths resolve to the same folder
		return nil
	}
	writers := map[[2]string]*file{}
	for f := range dl.checks.each(all) {
		folder, _ := place.ParentURL(f.request.Destination())
		if f.nameless || names[resolved[folder]] < 2 {
			continue
		}
		key := [2]string{resolved[folder], strings.TrimPrefix(f.request.Destination(), folder)}
		if first := writers[key]; first != nil && first.request.Source != f.request.Source {
			return dl.errSameDestination(first, f)
		}
		writers[key] = f
	}
	return nil
}
