package create

import (
	"errors"
	"iter"
	"path"
	"strings"

	"godwit/cmd/godwit/internal/cli"
	"godwit/internal/textfile"
	"godwit/syncs/plan"
)

// maxPathFile is the size limit in bytes for a pattern or path list. It is large because every line may repeat the
// source path.
const maxPathFile = 64 << 20

// distinctList collects strings in order, without duplicates.
type distinctList struct {
	items []string
	has   map[string]bool
	// size is the total length of the items in bytes.
	size int
}

// add adds an item, and reports whether it is new.
func (l *distinctList) add(item string) bool {
	if l.has[item] {
		return false
	}
	if l.has == nil {
		l.has = map[string]bool{}
	}
	l.has[item] = true
	l.items = append(l.items, item)
	l.size += len(item)
	return true
}

// readPatterns returns the patterns in the files given for a flag. It stops as soon as they exceed the limit.
func (sel *selector) readPatterns(flag string, names []string) ([]string, error) {
	return sel.readLists(flag, names, cli.File.Lines, func(list *distinctList, line string) error {
		for _, pattern := range listedPatterns(line) {
			list.add(pattern)
		}
		if e := plan.CheckPatternSize(list.size); e != nil {
			return e
		}
		return nil
	})
}

// readPaths returns the lines of the --files-from lists. It stops as soon as they exceed the limit. Folders that find
// lists along with their files do not count, because [listedPaths] omits them.
func (sel *selector) readPaths() ([]string, error) {
	folders := map[string]bool{}
	count := 0
	return sel.readLists("--files-from", sel.filesFrom, cli.File.Names, func(list *distinctList, line string) error {
		if !list.add(line) {
			return nil
		}
		if !folders[line] {
			count++
		}
		prefix, _ := path.Split(strings.TrimSuffix(line, "/"))
		if parent := strings.TrimSuffix(prefix, "/"); !folders[parent] {
			folders[parent] = true
			if list.has[parent] || list.has[prefix] {
				count--
			}
		}
		return checkListLength(count)
	})
}

// checkListLength returns an error if a list of that many paths or checksums is too long for a sync.
func checkListLength(items int) error {
	if e := plan.CheckListSize("filter", items, 0); e != nil {
		return e
	}
	return nil
}

// readLists calls add for each line in the files given for a flag, or for each NUL-separated item with --from0. It
// returns what add has put into the list.
func (sel *selector) readLists(flag string, names []string, read func(cli.File) (iter.Seq[string], error),
	add func(list *distinctList, line string) error,
) ([]string, error) {
	if all, found := sel.lists[flag]; found {
		return all, nil
	}
	if sel.from0 {
		read = cli.File.ZeroSeparated
	}
	var list distinctList
	for _, name := range names {
		lines, err := read(cli.File{Flag: flag, Name: name, Stdin: sel.App.Stdin, MaxSize: maxPathFile})
		if errors.Is(err, textfile.ErrNotText) {
			return nil, errNULBytes(flag)
		}
		if err != nil {
			return nil, err
		}
		for line := range lines {
			if strings.Contains(line, "\x00") {
				return nil, errNULBytes(flag)
			}
			if err := add(&list, line); err != nil {
				return nil, err
			}
		}
	}
	sel.lists[flag] = list.items
	return list.items, nil
}

func errNULBytes(flag string) error {
	return cli.Usagef("%s: list contains NUL bytes; use --from0 if its entries are NUL-separated, "+
		"or save it as UTF-8 if it is UTF-16 without a byte order mark", flag)
}
