package syncs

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
// lists before a run or a change, so [Apply] decides with whole lists. A batch gets the part that concerns its page.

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

// size returns the length of all paths and digests in bytes.
func (l List) size() int {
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

// checkSize refuses a list that would take too much memory.
func (l List) checkSize(field string) *errcode.Error {
	if len(l.Files)+len(l.Checksums) <= maxListItems && l.size() <= maxListBytes {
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
	if e := list.checkSize("filter"); e != nil {
		return e
	}
	s.LongList = ListRef{}
	if patterns+list.size() > maxListed {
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
	if i := slices.IndexFunc(listed, rules.Filter.leaves); i >= 0 {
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

// LongLists returns the lists that the record only names. Those that have not been read are empty.
func (s *State) LongLists() map[string]List {
	lists := map[string]List{}
	specs, scopes := s.listHolders()
	for _, spec := range specs {
		lists[spec.LongList.Name] = List{spec.Filter.Files, spec.Checksums}
	}
	for _, scope := range scopes {
		lists[scope.LongList] = List{Files: scope.Files}
	}
	return lists
}

// SetLongLists completes a state that was decoded from a record. The keys are those of [State.LongLists].
func (s *State) SetLongLists(lists map[string]List) {
	specs, scopes := s.listHolders()
	for _, spec := range specs {
		list := lists[spec.LongList.Name]
		spec.Filter.Files = list.Files
		spec.Checksums = list.Checksums
	}
	for _, scope := range scopes {
		scope.Files = lists[scope.LongList].Files
	}
}

// listHolders returns the settings and scopes that have a long list and need it.
func (s *State) listHolders() ([]*Spec, []*Scope) {
	specs := []*Spec{&s.Spec}
	scopes := []*Scope{&s.QueuedScope}
	if run := s.Last(); run != nil {
		scopes = append(scopes, &run.Scope)
	}
	if s.Previewing() { // the report of a preview needs no list
		specs = append(specs, &s.Preview.Spec)
		scopes = append(scopes, &s.Preview.Run.Scope)
	}
	specs = slices.DeleteFunc(specs, func(spec *Spec) bool { return spec.LongList.Name == "" })
	scopes = slices.DeleteFunc(scopes, func(scope *Scope) bool { return scope.LongList == "" })
	return specs, scopes
}

// AwaitsRequest reports whether no run has work left, and only a request can start another.
func (s *Sync) AwaitsRequest() bool {
	scheduled := s.Spec.Every != 0 || s.Spec.Cron != ""
	return !scheduled && s.Active() == nil && !s.Queued && !s.Previewing() && !s.Work.Announce
}
