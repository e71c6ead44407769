package fileserver

import (
	"cmp"
	"path"
	"slices"
	"strings"
)

// Clean is like [path.Clean], but keeps "..", because only the server can resolve it after a symlink.
func Clean(name string) string {
	elements := slices.DeleteFunc(strings.Split(name, "/"), func(e string) bool { return e == "" || e == "." })
	cleaned := strings.Join(elements, "/")
	if path.IsAbs(name) {
		return "/" + cleaned
	}
	return cmp.Or(cleaned, ".")
}

// Dir is like [path.Dir], but keeps "..".
func Dir(name string) string {
	folder, _ := path.Split(name)
	return Clean(folder)
}

// Join is like [path.Join], but keeps "..", and returns "." in place of "".
func Join(folder, name string) string { return Clean(cmp.Or(folder, ".") + "/" + name) }
