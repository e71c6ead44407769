package cli

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"
)

// HelpGroup is a help section: a title and an ordered, space-separated list of flag or command names. A name containing
// * is a pattern, which matches only names that no group lists explicitly. A group without names gets all remaining
// names.
type HelpGroup struct{ Title, Names string }

type helpGroups []HelpGroup

// sort puts rows into sections by their names, and omits empty sections.
func (all helpGroups) sort(rows map[string]HelpRow) []HelpSection {
	sections := make([]HelpSection, len(all))
	names := slices.Sorted(maps.Keys(rows))
	slices.SortStableFunc(names, func(a, b string) int {
		_, first := all.find(a)
		_, second := all.find(b)
		return cmp.Compare(first, second)
	})
	for _, name := range names {
		i, _ := all.find(name)
		sections[i] = HelpSection{all[i].Title, append(sections[i].Rows, rows[name])}
	}
	return slices.DeleteFunc(sections, func(s HelpSection) bool { return s.Rows == nil })
}

// find returns the index of the help group that a flag or command belongs to, and its position in that group. Exact
// names take precedence over patterns.
func (all helpGroups) find(name string) (index, position int) {
	exact := func(listed string) bool { return listed == name }
	byPattern := func(pattern string) bool {
		matches, _ := path.Match(pattern, name) // the patterns are constants
		return matches
	}
	for _, matches := range []func(string) bool{exact, byPattern} {
		for i, g := range all {
			if position := slices.IndexFunc(strings.Fields(g.Names), matches); position >= 0 {
				return i, position
			}
		}
	}
	return slices.IndexFunc(all, func(g HelpGroup) bool { return g.Names == "" }), 0
}
