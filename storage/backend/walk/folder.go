package walk

// folder holds the entries read from a folder.
type folder struct {
	path string
	// parent is nil for the listed folder.
	parent  *folder
	entries *sorter
	// count and sum form an order-independent fingerprint of the folder's entries, used to detect loops. They are 0 if
	// the tree cannot contain loops.
	count int
	sum   uint64

	// noLoop is set once the folder is known not to be a symlink to one of its ancestors.
	noLoop  bool
	recheck recheck

	// subfolders is the number of entries that the listing descends into. next and stop iterate over their paths, and
	// are nil unless the subfolders are being prefetched.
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

// memory estimates the folder's memory use in bytes.
func (f *folder) memory() int {
	return folderOverhead + f.entries.held + len(f.entries.runs)*runOverhead
}

// subfolderPaths yields the subfolders' paths in order. It ignores errors, because the walker reads the same entries
// and reports them.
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
