package walk

// folder is a folder that has been read.
type folder struct {
	path string
	// parent is nil for the listed folder.
	parent  *folder
	entries *sorter
	// count and sum are a fingerprint of the folder's entries that does not depend on their order.
	// They are 0 in a tree that has no loops.
	count int
	sum   uint64

	// noLoop is set once the folder is known not to be a link to a folder above.
	noLoop  bool
	recheck recheck

	// subfolders counts the entries that the listing descends into. Next and stop iterate over their
	// paths, and are nil unless they are read ahead.
	subfolders int
	next       func() (string, bool)
	stop       func()
}

// newFolder returns an empty folder that may keep capacity bytes of entries in memory.
func newFolder(parent *folder, path string, capacity int) *folder {
	return &folder{path: path, parent: parent, entries: &sorter{limit: capacity}}
}

func (f *folder) close() {
	if f.stop != nil {
		f.stop()
	}
	f.entries.close()
}

// memory estimates the bytes that the folder holds.
func (f *folder) memory() int {
	return folderOverhead + f.entries.held + len(f.entries.runs)*runOverhead
}

// subfolderPaths yields the paths of the subfolders in order. It leaves errors to the walker, which
// reads the same entries.
func (f *folder) subfolderPaths(yield func(string) bool) {
	left := f.subfolders
	for entry, err := range f.entries.sorted() {
		if err != nil || left == 0 {
			return
		}
		if !entry.isSubfolder() {
			continue
		}
		left--
		if !yield(entry.Path) {
			return
		}
	}
}
