package upload

import (
	"io/fs"
	"os"
	"path/filepath"
)

// LocalFolderModes returns the permissions of the parent folders of a local file, innermost first, for as long as they have
// the same names as the folders in the relative path name.
func LocalFolderModes(path, name string) (modes []fs.FileMode) {
	for {
		path = filepath.Dir(path)
		name = filepath.Dir(name)
		if name == filepath.Dir(name) || filepath.Base(path) != filepath.Base(name) {
			return modes
		}
		info, err := os.Stat(path)
		if err != nil {
			return modes
		}
		modes = append(modes, info.Mode().Perm())
	}
}
