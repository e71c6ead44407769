package walk

import (
	"path"
	"slices"
	"strings"

	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

const unknownSize = content.UnknownSize

// safeName reports whether a name stays inside its folder.
func safeName(name string) bool {
	return !slices.Contains([]string{"", ".", ".."}, name) && !strings.ContainsAny(name, "/\x00")
}

// safePath reports whether all elements of a path are safe names.
func safePath(path string) bool {
	for name := range strings.SplitSeq(path, "/") {
		if !safeName(name) {
			return false
		}
	}
	return true
}

func unsafeName() error {
	return errcode.Errorf(errcode.ListName, `skipped unsafe name: contains a misplaced slash, a NUL byte, or a "." or ".." element`)
}

func folderWithContent() error {
	return errcode.Errorf(errcode.ListName, "object name ends in a slash, but the object is not empty; "+
		"rename or remove it with the store's console or tools")
}

// probePrefix is the name prefix of the files that godwit creates to test a folder.
const probePrefix = ".godwit-probe-"

// hidden reports whether an entry is omitted from a listing. It reports temporary files to opts.Temporary.
func hidden(entry backend.Info, opts backend.ListOptions) bool {
	name := path.Base(entry.Path)
	isWantedProbe := opts.Probes && strings.HasPrefix(name, probePrefix)
	if entry.Dir || !Temporary(name) || isWantedProbe {
		return opts.Skip != nil && opts.Skip(entry.Path)
	}
	if opts.Temporary != nil {
		opts.Temporary(entry.Path)
	}
	return true
}

// Temporary reports whether name is one of godwit's temporary files, which are created next to a destination or to test
// a folder.
func Temporary(name string) bool {
	if !strings.HasPrefix(name, ".") {
		return false
	}
	switch path.Ext(name) {
	case ".godwit-part", ".godwit-journal", ".godwit-old":
		return true
	}
	return strings.HasPrefix(name, probePrefix) || strings.HasPrefix(name, ".godwit-hello-")
}
