package disk

import "os"

// IsRoot reports whether a path refers to the root folder, including through symbolic links or a bind mount.
func IsRoot(path string) bool {
	root, rootErr := os.Stat("/")
	info, err := os.Stat(path)
	return rootErr == nil && err == nil && os.SameFile(root, info)
}
