package plan

import (
	"bufio"
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"slices"
	"strings"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// The record of a sync is written at every step, so it cannot hold 200,000 paths or checksums. Such a long list is
// stored once beside the pages, and the settings or the scope in the record have only its name. The owner reads the
// lists before a run or a change, so the state machine decides with whole lists. A batch gets the part that concerns its page.

// Limits of the paths and checksums of a sync, and of the paths of a run.
const (
	maxListItems = 1_000_000
	maxListBytes = 48 << 20
)

// List has the sorted paths that are selected, and the declared checksums. It never changes.
type List struct {
	Files     []string
	Checksums map[string]content.Checksum
}

// ListRef stands for the long list of a [Spec]. It is zero if the record has the paths and checksums themselves.
type ListRef struct {
	Name      string `record:"name"`
	Paths     int64  `record:"paths"`
	Checksums int64  `record:"checksums"`
}

// Name returns a hash of the list.
func (l List) Name() string {
	hash := sha256.New()
	w := bufio.NewWriter(hash)
	add := func(text string) {
		_, _ = w.WriteString(text) // a hash takes everything
		_ = w.WriteByte(0)
	}
	for _, path := range l.Files {
		add(path)
	}
	add("")
	for _, path := range slices.Sorted(maps.Keys(l.Checksums)) {
		add(path)
		add(l.Checksums[path].String())
	}
	_ = w.Flush()
	return hex.EncodeToString(hash.Sum(nil)[:16])
}

// Size returns the length of all paths and digests in bytes.
func (l List) Size() int {
	size := textSize(l.Files)
	for path, sum := range l.Checksums {
		size += len(path) + len(sum.Digits)
	}
	return size
}

func textSize(texts []string) (size int) {
	for _, text := range texts {
		size += len(text)
	}
	return size
}

// CheckSize refuses a list that would take too much memory.
func (l List) CheckSize(field string) *errcode.Error {
	if len(l.Files)+len(l.Checksums) <= maxListItems && l.Size() <= maxListBytes {
		return nil
	}
	return errcode.Invalid(errcode.TooLarge, field, "there may be at most 1,000,000 paths and checksums, with 48 MiB together; split the list")
}

// noteLongList checks the size of the normalized lists, and sets LongList if they do not fit into a record.
func (s *Spec) noteLongList() *errcode.Error {
	patterns := textSize(s.Filter.Include) + textSize(s.Filter.Exclude)
	if patterns > maxListed {
		return errcode.Invalid(errcode.TooLarge, "filter", "the patterns have more than 1 MiB; name the wanted paths with --files-from instead")
	}
	list := List{s.Filter.Files, s.Checksums}
	if e := list.CheckSize("filter"); e != nil {
		return e
	}
	s.LongList = ListRef{}
	if patterns+list.Size() > maxListed {
		s.LongList = ListRef{Name: list.Name(), Paths: int64(len(list.Files)), Checksums: int64(len(list.Checksums))}
	}
	return nil
}

// ListedPaths returns the number of paths in Filter.Files. It is also right if a long list has not been read, as in
// every state that is shown.
func (s *Spec) ListedPaths() int64 { return max(int64(len(s.Filter.Files)), s.LongList.Paths) }

// WithoutLongList returns the settings as the record of the sync has them.
func (s *Spec) WithoutLongList() *Spec {
	short := *s
	if s.LongList.Name != "" {
		short.Filter.Files = nil
		short.Checksums = nil
	}
	return &short
}

// checkListIsRead refuses settings whose long list has not been read. Without it, they would select every file.
func (s *Spec) checkListIsRead() *errcode.Error {
	if s.LongList.Name != "" && len(s.Filter.Files)+len(s.Checksums) == 0 {
		return errcode.Errorf(errcode.Internal, "the list of paths and checksums has not been read")
	}
	return nil
}

// ForPage returns settings without a long list, which treat the entries of a page as s does.
func (s *Spec) ForPage(entries []Entry, rules *Rules) *Spec {
	own := s.WithoutLongList()
	own.LongList = ListRef{}
	own.Checksums = map[string]content.Checksum{}
	listed := s.Filter.Files
	kept := map[string]bool{}
	// A path that is listed sorts before all others that begin with it.
	keepFirstWith := func(prefix string) {
		if i, _ := slices.BinarySearch(listed, prefix); i < len(listed) && strings.HasPrefix(listed[i], prefix) {
			kept[listed[i]] = true
		}
	}
	// An empty list would select every file, and one of which the patterns leave nothing would be refused.
	keepFirstWith("")
	if i := slices.IndexFunc(listed, rules.Filter.Leaves); i >= 0 {
		kept[listed[i]] = true
	}
	for _, e := range entries {
		if sum, declared := s.Checksums[e.Path]; declared {
			own.Checksums[e.Path] = sum
		}
		keepFirstWith(e.Path)
		keepFirstWith(rules.BackupPath(e.Path))
		for i, c := range e.Path + "/" {
			if c == '/' { // whether a folder is selected depends on the paths in it
				keepFirstWith(e.Path[:i] + "/")
			}
		}
	}
	own.Filter.Files = slices.Sorted(maps.Keys(kept))
	return own
}
