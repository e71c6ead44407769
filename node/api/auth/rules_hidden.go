package auth

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"godwit/internal/abspath"
	"godwit/transfer/place"
)

// Hidden returns a function that reports whether a path in a folder listing belongs to the node itself or to another
// namespace, so that [Rules.CheckURL] would reject it. Hidden returns nil if the folder cannot contain such paths.
func (r Rules) Hidden(folderURL string) func(path string) bool {
	folder, e := place.ParseFolder(folderURL, "url")
	switch {
	case e != nil || !folder.Scheme().IsStore():
		return nil
	case folder.Scheme().HasBuckets():
		return func(path string) bool {
			url := place.BelowURL(folder.URL(), path)
			return r.isRecord(url) || r.spooled(url) || place.KeyUnder(folder.Path()+path, place.ReservedPrefix)
		}
	}
	top := existingPart(folder.Path())
	hidden := map[string]bool{}
	var folders memo[string]
	for _, private := range r.reserved() {
		for _, name := range namesOf(private, &folders) {
			if path, err := filepath.Rel(top, name); err == nil && filepath.IsLocal(path) {
				hidden[filepath.ToSlash(path)] = true
			}
		}
	}
	return func(path string) bool { return hidden[strings.TrimSuffix(path, "/")] }
}

// namesOf returns the paths under which a file can appear in a listing: its own path and, if it is a symbolic link, the
// target's path. The file need not exist yet. folders caches resolved folders, because most of the node's files are in one.
func namesOf(file string, folders *memo[string]) []string {
	absolute, err := filepath.Abs(file)
	if err != nil || file == "" {
		return nil
	}
	own := filepath.Join(folders.get(filepath.Dir(absolute), abspath.Resolve), filepath.Base(absolute))
	if _, err := os.Readlink(own); err != nil {
		return []string{own, absolute}
	}
	return []string{own, abspath.Resolve(absolute)}
}

// NeedsLink reports whether path is a symbolic link that must not be removed, because the node's own files or another
// namespace's root are reached through it.
func (r Rules) NeedsLink(path string) bool {
	link, err := os.Lstat(path)
	if err != nil || link.Mode().Type() != os.ModeSymlink {
		return false
	}
	seen := map[string]bool{}
	return slices.ContainsFunc(r.reserved(), func(file string) bool {
		absolute, err := filepath.Abs(file)
		return file != "" && err == nil && leadsThrough(absolute, link, seen)
	})
}

// reserved returns the local paths that users may not access. Some entries may be empty.
func (r Rules) reserved() []string {
	spool, _ := place.FilePath(r.Spool)
	return slices.Concat([]string{spool}, r.Private, r.Foreign)
}

// leadsThrough reports whether resolving an absolute path follows the given symlink. It skips the symlinks in seen, and
// adds the others to it.
func leadsThrough(path string, link os.FileInfo, seen map[string]bool) bool {
	for at := path; at != filepath.Dir(at); at = filepath.Dir(at) {
		target, err := os.Readlink(at)
		if err != nil {
			continue
		}
		name := filepath.Join(abspath.Resolve(filepath.Dir(at)), filepath.Base(at))
		if seen[name] {
			continue
		}
		seen[name] = true
		if info, err := os.Lstat(name); err == nil && os.SameFile(info, link) {
			return true
		}
		if !filepath.IsAbs(target) {
			target = filepath.Join(filepath.Dir(name), target)
		}
		if leadsThrough(target, link, seen) {
			return true
		}
	}
	return false
}
