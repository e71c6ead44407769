package filter

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// Filter holds the settings that select a sync's files. A path is selected if it matches an include pattern and no
// exclude pattern. Without include patterns, every path is included. The order of patterns does not matter.
//
// Patterns use the wildcards of rsync and rclone: *, **, ?, [] and {}. A pattern matches at any depth unless it begins
// with a slash, but an include pattern with an inner slash is always anchored at the root. A pattern that matches a
// folder matches everything in it, and a trailing slash restricts a pattern to folders.
type Filter struct {
	Include []string `option:"include"`
	Exclude []string `option:"exclude"`
	// Files is a sorted list of the only paths to select. If it is empty, all paths are selected. A path that ends in a
	// slash selects everything in that folder.
	Files []string `record:"files"`
	// MinSize and MaxSize are in bytes. A MaxSize of 0 means no limit.
	MinSize int64 `option:"min_size"`
	MaxSize int64 `option:"max_size"`
	// MinAge and MaxAge are relative to the start of the run; 0 means no limit.
	MinAge time.Duration `option:"min_age"`
	MaxAge time.Duration `option:"max_age"`
}

// Selection is a compiled [Filter]. The zero value selects everything. A Selection is safe for
// concurrent use.
type Selection struct {
	Filter
	// Done matches the --done-file marker files. Only the exclude patterns apply to them.
	Done             DonePattern
	include, exclude patternSet
	err              *errcode.Error
}

// Compile compiles the filter. Use [Selection.Err] to check the result.
func (f Filter) Compile() Selection {
	s := Selection{Filter: f}
	var includeErr, excludeErr *errcode.Error
	s.include, includeErr = compilePatterns(f.Include, false)
	s.exclude, excludeErr = compilePatterns(f.Exclude, true)
	s.err = cmp.Or(includeErr, excludeErr, f.checkLimits())
	if s.err == nil {
		s.err = s.checkSelectsSomething()
	}
	return s
}

func compilePatterns(texts []string, exclude bool) (patternSet, *errcode.Error) {
	parser := patternParser{exclude: exclude}
	var all []pattern
	for _, text := range texts {
		alternatives, err := parser.parse(text)
		if err != nil {
			return patternSet{}, errcode.Invalid(errcode.Filter, "filter", "pattern %.80q %v", text, err)
		}
		all = append(all, alternatives...)
	}
	return newPatternSet(all), nil
}

// CompileIn compiles the filter for use in a single folder and checks its patterns against that folder.
func (f *Filter) CompileIn(url string) Selection {
	selection := f.Compile()
	selection.Refuse(f.CheckRelativeTo(url, "source"))
	return selection
}

// Refuse marks the selection as invalid, so that it selects nothing. reason replaces any earlier error. A nil reason
// has no effect.
func (s *Selection) Refuse(reason *errcode.Error) { s.err = cmp.Or(reason, s.err) }

// Err returns the reason the filter is invalid, or nil. An invalid filter selects nothing, so nothing is copied or
// deleted with it. A stored filter is checked again when it is loaded, and may be invalid too.
func (s *Selection) Err() *errcode.Error { return s.err }

// SelectsPath reports whether a file's path is selected by both the patterns and the Files list.
func (s *Selection) SelectsPath(path string) bool {
	if s.err == nil && s.Done.Matches(path) {
		folder := path[:strings.LastIndexByte(path, '/')+1]
		return !s.exclude.matches(path) && (folder == "" || !s.SkipsFolder(folder))
	}
	if s.err != nil || (len(s.Files) > 0 && !s.Lists(path) && !s.ListsFolderOf(path, "/")) {
		return false
	}
	return s.Matches(path)
}

// SelectsDotFiles reports whether the patterns select arbitrary dotfiles in a folder. This matters because some servers
// do not list them. The folder ends in a slash, or is "" for the root.
func (s *Selection) SelectsDotFiles(folder string) bool { return s.SelectsPath(folder + ".-") }

// Lists reports whether Files contains exactly this path.
func (f *Filter) Lists(path string) bool {
	_, found := slices.BinarySearch(f.Files, path)
	return found
}

// ListsFolderOf reports whether Files contains an ancestor folder of path. The ending parameter is "/" to match entries
// written with a trailing slash, or "" to match those without.
func (f *Filter) ListsFolderOf(path, ending string) bool {
	for i := range len(path) {
		if path[i] == '/' && f.Lists(path[:i+len(ending)]) {
			return true
		}
	}
	return false
}

// ListsFolders reports whether Files selects a whole folder.
func (f *Filter) ListsFolders() bool {
	return slices.ContainsFunc(f.Files, func(path string) bool { return strings.HasSuffix(path, "/") })
}

// Restricts reports whether any of the filter's fields is set.
func (f *Filter) Restricts() bool {
	byPath := len(f.Include)+len(f.Exclude)+len(f.Files) > 0
	bySize := f.MinSize > 0 || f.MaxSize > 0
	byAge := f.MinAge > 0 || f.MaxAge > 0
	return byPath || bySize || byAge
}

// Matches reports whether the patterns select the path of a file.
func (s *Selection) Matches(path string) bool {
	included := len(s.include.all) == 0 || s.include.matches(path)
	return included && !s.exclude.matches(path)
}

// SkipsFolder reports whether nothing in a folder is selected, so that the folder need not be
// listed. The path ends in a slash.
func (s *Selection) SkipsFolder(path string) bool {
	if len(s.Files) > 0 && !HasPathBelow(s.Files, path) && !s.ListsFolderOf(path, "/") {
		return true
	}
	if len(s.include.all) > 0 && !s.include.mayMatchBelow(path) {
		return true
	}
	return s.exclude.matches(path)
}

// HasPatternsCovering reports whether f's patterns are sure to select every path that those of o select.
func (f *Filter) HasPatternsCovering(o *Filter) bool {
	isSubset := func(part, whole []string) bool {
		return !slices.ContainsFunc(part, func(pattern string) bool { return !slices.Contains(whole, pattern) })
	}
	includes := len(f.Include) == 0 || (len(o.Include) > 0 && isSubset(o.Include, f.Include))
	return includes && isSubset(f.Exclude, o.Exclude)
}

// LimitsAge reports whether the filter has a minimum or maximum age.
func (f *Filter) LimitsAge() bool { return f.MinAge > 0 || f.MaxAge > 0 }

// NeedsVersion reports whether the size and age limits need a size or modification time that v does not have.
func (f *Filter) NeedsVersion(v *content.Version) bool {
	limitsSize := f.MinSize > 0 || f.MaxSize > 0
	lacksSize := v.Size < 0 && limitsSize
	imprecise := v.ModTime.IsZero() || v.Precision > time.Second
	lacksTime := imprecise && f.LimitsAge()
	return lacksSize || lacksTime
}

// SelectsVersion reports whether v is within the size and age limits. An unknown size or time passes.
func (f *Filter) SelectsVersion(v *content.Version, now time.Time) bool {
	tooSmall := v.Size >= 0 && v.Size < f.MinSize
	tooLarge := f.MaxSize > 0 && v.Size > f.MaxSize
	if tooSmall || tooLarge {
		return false
	}
	age := now.Sub(v.ModTime)
	oldEnough := f.MinAge == 0 || age >= f.MinAge
	newEnough := f.MaxAge == 0 || age <= f.MaxAge
	return v.ModTime.IsZero() || (oldEnough && newEnough)
}

// WithinLimits reports whether a file is within the size and age limits, and whether its metadata is precise enough to
// be sure.
func (f *Filter) WithinLimits(now time.Time, v *content.Version) (within, known bool) {
	return f.SelectsVersion(v, now), !f.NeedsVersion(v)
}
