package auth

import (
	"path/filepath"
	"slices"
	"strings"

	"godwit/transfer/place"
)

// Hidden returns a function that reports whether a path in the listing of a folder belongs to the
// node itself or to another namespace, so that [Rules.CheckURL] would refuse it. Hidden returns nil
// if the folder can have no such path.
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
	// A listing does not follow symbolic links, so it can reach a private file only by the file's
	// real path.
	top := existingPart(folder.Path())
	hidden := map[string]bool{}
	spool, _ := place.FilePath(r.Spool)
	for _, private := range slices.Concat([]string{spool}, r.Private, r.Foreign) {
		if path, ok := realPathBelow(top, private); ok {
			hidden[path] = true
		}
	}
	return func(path string) bool { return hidden[strings.TrimSuffix(path, "/")] }
}

// realPathBelow returns the path of a file relative to a folder, with symbolic links resolved. The
// file need not exist yet.
func realPathBelow(folder, file string) (string, bool) {
	absolute, err := filepath.Abs(file)
	if err != nil || file == "" {
		return "", false
	}
	resolved, err := filepath.EvalSymlinks(absolute)
	if err != nil {
		resolved = absolute
	}
	path, err := filepath.Rel(folder, resolved)
	return filepath.ToSlash(path), err == nil && filepath.IsLocal(path)
}
