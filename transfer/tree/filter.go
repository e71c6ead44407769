package tree

import (
	"slices"
	"strings"
	"time"

	"github.com/bmatcuk/doublestar/v4"

	"godwit/transfer/errcode"
)

// Filter selects the files of a sync. A path is selected if it matches an include pattern and no
// exclude pattern. Without include patterns, every path is included. The order of patterns does not
// matter.
//
// Patterns support *, **, ?, [] and {}. A pattern without a slash matches a name at any depth;
// other patterns start at the root. A pattern that matches a folder matches everything in it, and a
// trailing slash restricts a pattern to folders.
type Filter struct {
	Include, Exclude []string
	// Files are the only paths to select, sorted; empty for all paths.
	Files []string
	// MinSize and MaxSize are in bytes; MaxSize 0 is no limit.
	MinSize, MaxSize int64
	// MinAge and MaxAge count from the start of the run; 0 is no limit.
	MinAge, MaxAge time.Duration
}

// Check refuses malformed patterns and limits that exclude everything.
func (f *Filter) Check() *errcode.Error {
	for _, pattern := range slices.Concat(f.Include, f.Exclude) {
		if strings.Trim(rooted(pattern), "/") == "" || !doublestar.ValidatePattern(pattern) {
			return errcode.Invalid(errcode.Filter, "filter", "%.80q is not a valid pattern; a backslash escapes [, { and other special characters", pattern)
		}
	}
	switch {
	case f.MinSize < 0 || f.MaxSize < 0 || f.MinAge < 0 || f.MaxAge < 0:
		return errcode.Invalid(errcode.Filter, "filter", "sizes and ages must not be negative")
	case f.MaxSize > 0 && f.MinSize > f.MaxSize:
		return errcode.Invalid(errcode.Filter, "filter.minSize", "the minimum size is greater than the maximum size")
	case f.MaxAge > 0 && f.MinAge > f.MaxAge:
		return errcode.Invalid(errcode.Filter, "filter.minAge", "the minimum age is greater than the maximum age")
	}
	return nil
}

// SelectsPath reports whether the patterns and Files select the path of a file.
func (f *Filter) SelectsPath(path string) bool {
	if _, listed := slices.BinarySearch(f.Files, path); !listed && len(f.Files) > 0 {
		return false
	}
	return (len(f.Include) == 0 || matchesAny(f.Include, path)) && !matchesAny(f.Exclude, path)
}

// SkipsFolder reports whether nothing in a folder is selected, so that the folder need not be
// listed. The path ends in a slash.
func (f *Filter) SkipsFolder(path string) bool {
	if i, _ := slices.BinarySearch(f.Files, path); len(f.Files) > 0 && (i == len(f.Files) || !strings.HasPrefix(f.Files[i], path)) {
		return true
	}
	if len(f.Include) > 0 && !slices.ContainsFunc(f.Include, func(pattern string) bool { return mayMatchBelow(pattern, path) }) {
		return true
	}
	return slices.ContainsFunc(f.Exclude, func(pattern string) bool {
		if folder, found := strings.CutSuffix(rooted(pattern), "/**"); found {
			pattern = "/" + strings.TrimPrefix(folder, "/")
		}
		return matches(pattern, path)
	})
}

// needsVersion reports whether the limits need a size or time that v lacks.
func (f *Filter) needsVersion(v *Version) bool {
	return v.Size < 0 && (f.MinSize > 0 || f.MaxSize > 0) || (v.ModTime.IsZero() || v.Precision > time.Second) && (f.MinAge > 0 || f.MaxAge > 0)
}

// selectsVersion applies the limits. An unknown size or time passes.
func (f *Filter) selectsVersion(v *Version, now time.Time) bool {
	if v.Size >= 0 && (v.Size < f.MinSize || f.MaxSize > 0 && v.Size > f.MaxSize) {
		return false
	}
	age := now.Sub(v.ModTime)
	return v.ModTime.IsZero() || (f.MinAge == 0 || age >= f.MinAge) && (f.MaxAge == 0 || age <= f.MaxAge)
}

// rooted turns ./name into /name.
func rooted(pattern string) string {
	if strings.HasPrefix(pattern, "./") {
		return pattern[1:]
	}
	return pattern
}

func matchesAny(patterns []string, path string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool { return matches(pattern, path) })
}

// matches reports whether a pattern matches a path or a folder above it. The path of a folder ends
// in a slash.
func matches(pattern, path string) bool {
	pattern, foldersOnly := strings.CutSuffix(rooted(pattern), "/")
	anchored := strings.Contains(pattern, "/")
	pattern = strings.TrimPrefix(pattern, "/")
	for start := 0; start < len(path); {
		length := strings.IndexByte(path[start:], '/')
		if length < 0 {
			if length = len(path) - start; foldersOnly {
				return false
			}
		}
		subject := path[start : start+length]
		if anchored {
			subject = path[:start+length]
		}
		if doublestar.MatchUnvalidated(pattern, subject) {
			return true
		}
		start += length + 1
	}
	return false
}

// mayMatchBelow reports whether a pattern can match a path in a folder.
func mayMatchBelow(pattern, folder string) bool {
	pattern = strings.TrimSuffix(rooted(pattern), "/")
	if !strings.Contains(pattern, "/") || strings.ContainsAny(pattern, `{[\`) { // these may enclose a slash
		return true
	}
	segments := strings.Split(strings.TrimPrefix(pattern, "/"), "/")
	for i, name := range strings.Split(strings.TrimSuffix(folder, "/"), "/") {
		if i == len(segments) || segments[i] == "**" {
			return true
		}
		if !doublestar.MatchUnvalidated(segments[i], name) {
			return false
		}
	}
	return true
}
