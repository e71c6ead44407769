package filter

import (
	"iter"
	"slices"
	"strings"
)

// patternSet holds a filter's include or exclude patterns. Lists from other tools often contain thousands of literal
// names and paths, so the patterns are indexed to avoid trying them all.
type patternSet struct {
	all []pattern
	// byName maps a literal path element to patterns that require it. Each pattern is stored under at most one element,
	// and unnamed holds those that have none.
	byName  map[string][]*pattern
	unnamed []*pattern
	// paths holds the sorted patterns that are literal paths anchored at the root. wild holds all other patterns.
	paths []string
	wild  []*pattern
}

func newPatternSet(all []pattern) patternSet {
	s := patternSet{all: all, byName: make(map[string][]*pattern, len(all))}
	for i := range all {
		p := &all[i]
		if name := s.rarestName(p); name != "" {
			s.byName[name] = append(s.byName[name], p)
		} else {
			s.unnamed = append(s.unnamed, p)
		}
		if len(p.tokens) == 1 && p.tokens[0].kind == literalText {
			s.paths = append(s.paths, p.tokens[0].text)
		} else {
			s.wild = append(s.wild, p)
		}
	}
	slices.Sort(s.paths)
	return s
}

// rarestName returns a path element that occurs in every path matched by p, or "" if there is none. If there are
// several, it returns the one with the fewest patterns indexed under it so far, breaking ties in favor of the last.
func (s *patternSet) rarestName(p *pattern) (rarest string) {
	for i, t := range p.tokens {
		if t.kind != literalText {
			continue
		}
		names := t.text
		if i > 0 && p.tokens[i-1].kind != anyFolders { // the first element starts with a wildcard
			_, names, _ = strings.Cut(names, "/")
		}
		if i < len(p.tokens)-1 { // the last element may end with a wildcard
			names = names[:strings.LastIndexByte(names, '/')+1]
		}
		for name := range strings.SplitSeq(names, "/") {
			if name != "" && (rarest == "" || len(s.byName[name]) <= len(s.byName[rarest])) {
				rarest = name
			}
		}
	}
	return rarest
}

// candidates yields a superset of the patterns that match a path.
func (s *patternSet) candidates(path string) iter.Seq[[]*pattern] {
	return func(yield func([]*pattern) bool) {
		if !yield(s.unnamed) || len(s.byName) == 0 {
			return
		}
		for name := range strings.SplitSeq(path, "/") {
			if !yield(s.byName[name]) {
				return
			}
		}
	}
}

// matches reports whether one of the patterns matches; see [pattern.matches].
func (s *patternSet) matches(path string) bool {
	for patterns := range s.candidates(path) {
		for _, p := range patterns {
			if p.matches(path) {
				return true
			}
		}
	}
	return false
}

// mayMatchBelow reports whether one of the patterns can match a path in a folder.
func (s *patternSet) mayMatchBelow(folder string) bool {
	if HasPathBelow(s.paths, folder) || s.matches(folder) {
		return true
	}
	return slices.ContainsFunc(s.wild, func(p *pattern) bool { return p.mayMatchBelow(folder) })
}

// HasPathBelow reports whether any of the sorted paths has the prefix folder.
func HasPathBelow(paths []string, folder string) bool {
	i, _ := slices.BinarySearch(paths, folder)
	return i < len(paths) && strings.HasPrefix(paths[i], folder)
}
