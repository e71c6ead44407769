package filter

import (
	"iter"
	"slices"
	"strings"
)

// patternSet has the include or the exclude patterns of a filter. Lists from other tools often have
// thousands of plain names and paths, so it finds the patterns that may match without trying them all.
type patternSet struct {
	all []pattern
	// byName has each pattern that spells out a whole name, under one such name. unnamed has the others.
	byName  map[string][]*pattern
	unnamed []*pattern
	// paths has the sorted texts of the patterns that are plain paths from the root. wild has the others.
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

// rarestName returns a name that all paths have that p matches, or "". Of several it returns the last
// one that has the fewest patterns so far.
func (s *patternSet) rarestName(p *pattern) (rarest string) {
	for i, t := range p.tokens {
		if t.kind != literalText {
			continue
		}
		names := t.text
		if i > 0 && p.tokens[i-1].kind != anyFolders { // a wildcard begins the first name
			_, names, _ = strings.Cut(names, "/")
		}
		if i < len(p.tokens)-1 { // a wildcard may end the last name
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

// candidates yields at least the patterns that match a path.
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

// HasPathBelow reports whether one of the sorted paths begins with the path of a folder.
func HasPathBelow(paths []string, folder string) bool {
	i, _ := slices.BinarySearch(paths, folder)
	return i < len(paths) && strings.HasPrefix(paths[i], folder)
}
