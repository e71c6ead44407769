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

// A sync's state is saved at every step, so it cannot include a list of, say, 200,000 paths or checksums. Long lists
// are instead stored once, separately, and referenced by name. They are loaded before the sync runs or is updated. Each
// batch of files receives only the part that it needs.

// Size limits for path and checksum lists.
const (
	MaxListItems = 1_000_000
	maxListBytes = 48 << 20
)

// List is an immutable, sorted list of the paths to sync, along with their expected checksums.
type List struct {
	Files     []string
	Checksums map[string]content.Checksum
}

// ListRef refers to the externally stored list of a [Spec]. It is zero if the list is stored inline.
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
		_, _ = w.WriteString(text) // writing to a hash never fails
		_ = w.WriteByte(0)
	}
	for _, path := range l.Files {
		add(path)
	}
	add("")
	for _, path := range l.ChecksumPaths() {
		add(path)
		add(l.Checksums[path].String())
	}
	_ = w.Flush()
	return hex.EncodeToString(hash.Sum(nil)[:16])
}

// ChecksumPaths returns the paths that have a checksum, in order.
func (l List) ChecksumPaths() []string {
	paths := slices.AppendSeq(make([]string, 0, len(l.Checksums)), maps.Keys(l.Checksums))
	slices.Sort(paths)
	return paths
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

// CheckSize returns an error if the list is too large.
func (l List) CheckSize(field string) *errcode.Error {
	return CheckListSize(field, len(l.Files)+len(l.Checksums), l.Size())
}

// CheckListSize returns an error if a list with that many paths and checksums, or that many bytes, is too large.
func CheckListSize(field string, items, bytes int) *errcode.Error {
	if items <= MaxListItems && bytes <= maxListBytes {
		return nil
	}
	return errcode.Invalid(errcode.TooLarge, field, "list exceeds 1,000,000 paths and checksums or 48 MiB; split the list")
}

// CheckPatternSize returns an error if patterns with a total of that many bytes are too large.
func CheckPatternSize(bytes int) *errcode.Error {
	if bytes <= maxInlineListSize {
		return nil
	}
	return errcode.Invalid(errcode.TooLarge, "filter", "patterns exceed 1 MiB; list the paths with --files-from instead")
}

func (s *Spec) setLongList() *errcode.Error {
	patterns := textSize(s.Filter.Include) + textSize(s.Filter.Exclude)
	if e := CheckPatternSize(patterns); e != nil {
		return e
	}
	list := List{s.Filter.Files, s.Checksums}
	if e := list.CheckSize("filter"); e != nil {
		return e
	}
	s.LongList = ListRef{}
	if patterns+list.Size() > maxInlineListSize {
		s.LongList = ListRef{Name: list.Name(), Paths: int64(len(list.Files)), Checksums: int64(len(list.Checksums))}
	}
	return nil
}

// ListedPaths returns the number of paths in the file list, even if the list is stored separately and has not been loaded.
func (s *Spec) ListedPaths() int64 { return max(int64(len(s.Filter.Files)), s.LongList.Paths) }

// WithoutLongList returns a copy of the spec without the path and checksum lists if they are stored separately.
func (s *Spec) WithoutLongList() *Spec {
	short := *s
	if s.LongList.Name != "" {
		short.Filter.Files = nil
		short.Checksums = nil
	}
	return &short
}

// checkListLoaded returns an error if the file list has not been loaded, because an empty list would select every file.
func (s *Spec) checkListLoaded() *errcode.Error {
	if s.LongList.Name != "" && len(s.Filter.Files)+len(s.Checksums) == 0 {
		return errcode.Errorf(errcode.Internal, "path and checksum list is not loaded")
	}
	return nil
}

// ForPage returns a copy of s whose path and checksum lists are reduced to what is needed to process the given entries.
func (s *Spec) ForPage(entries []Entry, rules *Rules) *Spec {
	own := s.WithoutLongList()
	own.LongList = ListRef{}
	own.Checksums = map[string]content.Checksum{}
	listed := s.Filter.Files
	kept := map[string]bool{}
	// The list is sorted, so a binary search for a prefix finds the first path that has it.
	keepFirstWith := func(prefix string) {
		if i, _ := slices.BinarySearch(listed, prefix); i < len(listed) && strings.HasPrefix(listed[i], prefix) {
			kept[listed[i]] = true
		}
	}
	// Always keep the first path and one that the patterns allow, because an empty list would select every file, and a
	// list that the patterns exclude entirely would be rejected.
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
			if c == '/' { // a folder's selection depends on the paths inside it
				keepFirstWith(e.Path[:i] + "/")
			}
		}
	}
	own.Filter.Files = slices.Sorted(maps.Keys(kept))
	return own
}
