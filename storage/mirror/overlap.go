package mirror

import (
	"path/filepath"
	"strings"

	"godwit/transfer/errcode"
)

// checkApart refuses local folders that overlap through a symbolic link, which their URLs do not
// reveal. With such folders a sync would replace or delete files of its own source.
func checkApart(ends ...*end) error {
	var folders []string
	for _, x := range ends {
		if x == nil || x.files == nil {
			continue
		}
		folder := strings.TrimSuffix(realPath(x.name("")), "/") + "/"
		for _, other := range folders {
			if strings.HasPrefix(folder, other) || strings.HasPrefix(other, folder) {
				return errcode.Errorf(errcode.DestInvalid,
					"two folders of the sync overlap through a symbolic link: they are %s and %s", other, folder)
			}
		}
		folders = append(folders, folder)
	}
	return nil
}

// realPath resolves the links in the part of an absolute path that exists.
func realPath(path string) string {
	path = filepath.Clean(path)
	if resolved, err := filepath.EvalSymlinks(path); err == nil {
		return resolved
	}
	if parent := filepath.Dir(path); parent != path {
		return filepath.Join(realPath(parent), filepath.Base(path))
	}
	return path
}
