package filter

import (
	"slices"
	"strings"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// maxComparisons limits the cost of checking whether all include patterns or listed paths are excluded.
const maxComparisons = 1 << 20

// checkLimits rejects size and age limits that no file can satisfy.
func (f *Filter) checkLimits() *errcode.Error {
	switch {
	case min(f.MinSize, f.MaxSize) < 0 || min(f.MinAge, f.MaxAge) < 0:
		return errcode.Invalid(errcode.Filter, "filter", "sizes and ages must not be negative")
	case f.MaxSize > 0 && f.MinSize > f.MaxSize:
		return errcode.Invalid(errcode.Filter, "filter.minSize", "the minimum size is greater than the maximum size")
	case f.MaxAge > 0 && f.MinAge > f.MaxAge:
		return errcode.Invalid(errcode.Filter, "filter.minAge", "the minimum age is greater than the maximum age")
	}
	return nil
}

// checkSelectsSomething rejects a combination of patterns and listed paths that cannot select any file.
func (s *Selection) checkSelectsSomething() *errcode.Error {
	everything := pattern{tokens: []token{{kind: anyText}}}
	switch {
	case s.excludesAll(everything):
		return errcode.Invalid(errcode.Filter, "filter", "filter matches no files: an exclude pattern matches every path, and excludes take precedence; "+
			"to copy only some files, use --include alone, such as --include '*.csv'")
	case !s.comparable():
		return nil
	case len(s.include.all) > 0 && !slices.ContainsFunc(s.include.all, s.canSelect):
		return errcode.Invalid(errcode.Filter, "filter", "filter matches no files: every match of %.80q is excluded or is not a valid path; "+
			"note that --include cannot override an exclude", s.Include[0])
	case len(s.Files) > 0 && !slices.ContainsFunc(s.Files, s.Leaves):
		return errcode.Invalid(errcode.Filter, "filter", "filter matches no files: the patterns exclude all listed paths; change the patterns or the list")
	}
	return nil
}

// Leaves reports whether the patterns allow a path from the file list to be selected. For a folder, it reports whether
// they can select anything inside it.
func (s *Selection) Leaves(path string) bool {
	if strings.HasSuffix(path, "/") {
		return !s.SkipsFolder(path)
	}
	return s.SelectsPath(path)
}

// comparable reports whether the include patterns, exclude patterns and listed paths are few enough to check against
// each other within maxComparisons.
func (s *Selection) comparable() bool {
	return len(s.include.all)*len(s.exclude.all)+len(s.Files)*(len(s.include.all)+len(s.exclude.all)) <= maxComparisons
}

// canSelect reports whether an include pattern matches a valid path that is not excluded.
func (s *Selection) canSelect(include pattern) bool {
	return !hasInvalidName(include.example(0)) && !s.excludesAll(include)
}

// hasInvalidName reports whether a path has an empty, "." or ".." element.
func hasInvalidName(path string) bool {
	return slices.ContainsFunc(strings.Split(path, "/"), func(name string) bool { return !place.IsName(name) })
}

// excludesAll reports whether a single exclude pattern matches everything that p matches.
func (s *Selection) excludesAll(p pattern) bool {
	examples := []string{p.example(0), p.example(1), p.example(2), p.example(16)}
	return slices.ContainsFunc(s.exclude.all, func(exclude pattern) bool {
		return !slices.ContainsFunc(examples, func(path string) bool { return !exclude.matches(path) })
	})
}

// CheckRelativeTo rejects a pattern that starts with a folder's URL or absolute path. Patterns are relative to the
// folder, so such a pattern would match only if that path were repeated inside the folder.
func (f *Filter) CheckRelativeTo(url, what string) *errcode.Error {
	folder, e := place.ParseFolder(url, "")
	if e != nil {
		return nil // the URL is validated with the template
	}
	path := "/" + strings.TrimPrefix(folder.Path(), "/")
	for i, text := range slices.Concat(f.Include, f.Exclude) {
		text = withoutSign(text, i >= len(f.Include))
		if rest, found := strings.CutPrefix(text, url); found {
			return errcode.Invalid(errcode.Filter, "filter", "pattern must be relative to the %s, but starts with its URL; use %.80q", what, "/"+rest)
		}
		rest, found := strings.CutPrefix(text, path)
		if found && path != "/" && rest != "" {
			return errcode.Invalid(errcode.Filter, "filter", "pattern %.200q must be relative to the %s, but starts with its path; "+
				"use %.80q, or prefix it with ./ if that path also exists inside the %s", text, what, "/"+rest, what)
		}
	}
	return nil
}
