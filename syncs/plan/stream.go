package plan

import (
	"iter"
	"strings"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// File is an item in a listing.
type File struct {
	Path    string
	Version content.Version
	// Folder is set for a folder, whose Path ends in a slash. Only listings that compare folders include them.
	Folder bool
	// Absent is set if the path was looked up and no such file exists. NamesFolder is also set if a folder has that name.
	Absent, NamesFolder bool
	// Original is the file's original path if an interrupted removal left it under a temporary name, or "".
	Original string
	// Err is set if listing the folder at Path failed partway. In that case, Path ends in a slash, or is "" for the
	// root. The listing may continue after that folder.
	Err *errcode.Error
}

// FolderError describes a failure to list, create or chmod a folder.
type FolderError struct {
	// Folder ends in a slash, or is "" for the root.
	Folder        string         `record:"folder"`
	AtDestination bool           `record:"at_destination"`
	Err           *errcode.Error `record:"error"`
}

// listing reads a stream of files with one file of lookahead, and turns errors and out-of-order
// paths into folder errors.
type listing struct {
	next func() (File, bool)
	stop func()
	// head is the next file, or nil at the end.
	head *File
	// last is the path of the last file read, or the cursor position.
	last string
	// unlisted holds the folders that could not be listed.
	unlisted      []string
	onFolderError func(folder string, err *errcode.Error)
}

func newListing(files iter.Seq[File], after string, onFolderError func(string, *errcode.Error)) *listing {
	l := &listing{last: after, onFolderError: onFolderError}
	l.next, l.stop = iter.Pull(files)
	l.advance()
	return l
}

func (l *listing) advance() {
	for l.head = nil; ; {
		f, ok := l.next()
		if !ok {
			return
		}
		if f.Err == nil && f.Path <= l.last {
			f = File{Err: errcode.Errorf(errcode.ListUnsorted, "listing is unsorted or has duplicates: %.200q follows %.200q", f.Path, l.last)}
		}
		if f.Err == nil {
			l.head = &f
			l.last = f.Path
			return
		}
		l.unlisted = append(l.unlisted, f.Path)
		l.onFolderError(f.Path, f.Err)
		if f.Path == "" {
			l.stop()
		}
	}
}

// take consumes and returns the version at path, or nil if there is none. known is false if path is in a folder that
// could not be listed. Paths must be passed in ascending order.
func (l *listing) take(path string) (v *content.Version, known bool) {
	if l.head != nil && l.head.Path == path {
		if !l.head.Absent {
			v = &l.head.Version
		}
		l.advance()
		return v, true
	}
	for len(l.unlisted) > 0 && l.unlisted[0] < path && !strings.HasPrefix(path, l.unlisted[0]) {
		l.unlisted = l.unlisted[1:]
	}
	for _, folder := range l.unlisted {
		if strings.HasPrefix(path, folder) {
			return nil, false
		}
	}
	return nil, true
}

// index iterates over the entries saved by the previous sync run.
type index struct {
	next func() ([]Entry, error, bool)
	stop func()
	// rest holds the unread entries of the current page. It is empty at the end or after an error.
	rest  []Entry
	after string
	err   error
}

func newIndex(pages iter.Seq2[[]Entry, error], after string) *index {
	x := &index{after: after}
	x.next, x.stop = iter.Pull2(pages)
	x.fill()
	return x
}

func (x *index) fill() {
	for ok := true; ok && x.err == nil && len(x.rest) == 0; {
		if x.rest, x.err, ok = x.next(); x.err != nil {
			x.rest = nil
		}
		for len(x.rest) > 0 && x.rest[0].Path <= x.after {
			x.rest = x.rest[1:]
		}
	}
}

// take consumes and returns the entry at path, or nil if there is none.
func (x *index) take(path string) (e *Entry, endsPage bool) {
	if len(x.rest) == 0 || x.rest[0].Path != path {
		return nil, false
	}
	e = &x.rest[0]
	x.rest = x.rest[1:]
	endsPage = len(x.rest) == 0
	x.fill()
	return e, endsPage
}
