package filter

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	_ "godwit/internal/seedtest"
	"godwit/transfer/errcode"
)

func compiled(t testing.TB, f Filter) *Selection {
	t.Helper()
	s := f.Compile()
	if e := s.Err(); e != nil {
		t.Fatalf("Compile(%+v): %v, want no error", f, e)
	}
	return &s
}

func TestPatterns(t *testing.T) {
	for _, tc := range []struct{ pattern, matching, others string }{
		{"*.csv", "a.csv .csv d/e/a.csv x.csv/b", "a.csv.gz csv"},
		{"/*.csv", "a.csv", "d/a.csv"},
		{"/d/*.csv", "d/a.csv", "a.csv e/d/a.csv d/e/a.csv"},
		{"./build", "build build/o", "d/build/o"},
		{"d/**", "d/a d/e/a", "d dd/a"},
		{"d/***", "d/a d/e/a", "d dd/a"},
		{"*/**", "d/a d/e/a", "a"},
		{"logs/**.gz", "logs/a.gz logs/2026/12/a.gz", "a.gz logs/a.txt"},
		{"a**z", "az a/z x/ab/c/yz", "ba/z"},
		{"a/**/z", "a/z a/b/z a/b/c/z", "a/bz az"},
		{"a**/z", "a/z ab/c/z", "az"},
		{"**/e/*.{csv,txt}", "e/a.csv d/e/a.txt", "e/a.bin"},
		{"{a,b{c,[,}]}}", "a bc b, b}", "b c"},
		{"a{,.bak}", "a a.bak", "ab"},
		{".git", ".git .git/config d/.git/x", ".github/x"},
		{"tmp/", "tmp/a d/tmp/a", "tmp d/tmp"},
		{"a?z", "abz aéz a\xffz", "az a/z abbz"},
		{`a\[1\]`, "a[1]", "a1"},
		{`a\\b`, `a\b`, "ab a/b"},
		{`\!a`, "!a", "a"},
		{"#*#", "#a#", "a"},
		{"a]", "a]", "a"},
		{"[[:digit:]]*", "1 2a", "a d] :]"},
		{"[[:upper:][:punct:]x]", "A _ x", "a 1"},
		{"[![:alnum:]]", "- é", "a Z 0"},
		{"[]-a]", "] ^ a", "- b ["},
		{"[a-]", "a -", "b"},
		{"[[:x]", "[ : x", "a"},
		{`[\]\-z]`, "] - z", "a"},
		{"a[!b]c", "axc a!c", "abc a/c"},
		{"a[^/b]c", "axc a^c", "abc a/c"},
	} {
		include := compiled(t, Filter{Include: []string{tc.pattern}})
		exclude := compiled(t, Filter{Exclude: []string{tc.pattern}})
		for paths, want := range map[string]bool{tc.matching: true, tc.others: false} {
			for path := range strings.FieldsSeq(paths) {
				if include.SelectsPath(path) != want || exclude.SelectsPath(path) == want {
					t.Errorf("%s matches %s: want %v", tc.pattern, path, want)
				}
			}
		}
	}
}

// Where a pattern has two readings, it selects the smaller set of files.
func TestExclusionsMatchMoreThanInclusions(t *testing.T) {
	for pattern, path := range map[string]string{
		"logs/*.gz": "app/logs/a.gz",
		"{a/b,c}":   "d/c",
		"{1234}":    "{1234}/a",
	} {
		for _, f := range []Filter{{Include: []string{pattern}}, {Exclude: []string{pattern}}} {
			if compiled(t, f).SelectsPath(path) {
				t.Errorf("%+v selects %s", f, path)
			}
		}
	}
}

func TestPatternsMatchBothFormsOfAnAccent(t *testing.T) {
	for pattern, folder := range map[string]string{"/caf\u00e9/*": "cafe\u0301/", "/cafe\u0301/*": "caf\u00e9/"} {
		included := compiled(t, Filter{Include: []string{pattern}})
		if !included.SelectsPath(folder+"a") || included.SkipsFolder(folder) {
			t.Errorf("%+q does not include %+q", pattern, folder)
		}
		if compiled(t, Filter{Exclude: []string{pattern}}).SelectsPath(folder + "a") {
			t.Errorf("%+q does not exclude %+q", pattern, folder)
		}
	}
}

func TestSignsOfRsync(t *testing.T) {
	s := compiled(t, Filter{Include: []string{"+ *.csv"}, Exclude: []string{"- /private/"}})
	if !s.SelectsPath("a.csv") || s.SelectsPath("private/a.csv") {
		t.Error("a sign is taken for a part of the name")
	}
}

func TestRefusedPatterns(t *testing.T) {
	for cause, patterns := range map[string][]string{
		"no file or folder name": {"", "/", "./", "{,}"},
		"uses negation":          {"!", "!keep.csv"},
		"is a filter rule":       {"-! a", "-/ a", "-\ta", "- - a", "exclude a", "include,s a", "merge f", "dir-merge f", ". f", ":- .gitignore", "P /a"},
		"is quoted":              {`"*.key"`, "'*.key'"},
		"points outside":         {"../a"},
		"regular expression":     {"*.{{jpe?g}}"},
		"invalid backslash":      {`logs\old`, `logs\`, `\d+`, `[\w]`},
		"unmatched [":            {"a[", "[]", "[!]", "[[:digit:]"},
		"unmatched {":            {"{a,b"},
		"unmatched }":            {"a}"},
		"unknown character":      {"[[:digits:]]"},
		"range from":             {"[z-a]"},
		"has a slash in":         {"a[/]b"},
		"too many alternatives":  {strings.Repeat("{a,b}", 30)},
		"exceeds 4096 bytes":     {strings.Repeat("a", maxPattern+1)},
		"not valid UTF-8":        {"a\xff", "a\x00"},
	} {
		for _, pattern := range patterns {
			for _, f := range []Filter{{Include: []string{pattern}}, {Exclude: []string{pattern}}} {
				s := f.Compile()
				if e := s.Err(); e == nil || e.Code != errcode.Filter || !strings.Contains(e.Message, cause) {
					t.Errorf("%.40q: got %v, want %q", pattern, e, cause)
				}
				if s.SelectsPath("file") {
					t.Errorf("%.40q is refused, and selects a file", pattern)
				}
			}
		}
	}
}

func TestSelectionsOfNothingAreRefused(t *testing.T) {
	for _, tc := range []struct {
		include, exclude, files string
		refused                 bool
	}{
		{"*.csv", "*", "", true},
		{"", "/**", "", true},
		{"", "/*", "", true},
		{"keep.log", "*.log", "", true},
		{"logs/a* /logs/b/", "logs/", "", true},
		{"*.{csv,txt}", "*.txt *.csv", "", true},
		{"a//b", "", "", true},
		{"a/../b .", "", "", true},
		{"*.csv", "", "a.txt", true},
		{"", "*/", "", false},
		{"", "*.*", "", false},
		{"", "a//b", "", false},
		{"*.csv", "[!a]*", "", false},
		{"*.csv", "?.csv", "", false},
		{"*.csv", "/*.csv /*/*/", "", false},
		{"logs", "logs/", "", false},
		{"*.csv *.log", "*.log", "", false},
		{"*.csv", "", "a.txt b.csv", false},
	} {
		s := Filter{Include: strings.Fields(tc.include), Exclude: strings.Fields(tc.exclude), Files: strings.Fields(tc.files)}.Compile()
		if (s.Err() != nil) != tc.refused {
			t.Errorf("Compile with include %q, exclude %q and files %q: %v, want an error: %t",
				tc.include, tc.exclude, tc.files, s.Err(), tc.refused)
		}
	}
}

func TestWarningsAboutPatterns(t *testing.T) {
	for want, f := range map[string]Filter{
		"contains an empty": {Exclude: []string{"a//b"}},
		"only excluded":     {Include: []string{"*.csv", "keep.log"}, Exclude: []string{"*.log"}},
		"named ~":           {Exclude: []string{"~/private"}},
		"backslash":         {Exclude: []string{`private\*`}},
		"whitespace":        {Exclude: []string{"*.key\r"}},
		"only at the top":   {Include: []string{"logs/*.gz"}},
	} {
		if got := append(Patterns{Filter: f}.Mistakes(), compiled(t, f).Warnings()...); len(got) != 1 || !strings.Contains(got[0], want) {
			t.Errorf("%+v: got %q, want %q", f, got, want)
		}
	}
	plain := Filter{Include: []string{"*.csv", "/a/*", "./b/*", "**/c/*", "d/"}, Exclude: []string{"logs/*.gz", "- tmp/", "~*", `a\\*`}}
	if got := append(Patterns{Filter: plain}.Mistakes(), compiled(t, plain).Warnings()...); len(got) > 0 {
		t.Errorf("got %q", got)
	}
}

func TestSkippedFolders(t *testing.T) {
	for folder, f := range map[string]Filter{
		"d/.git/": {Exclude: []string{".git"}},
		"tmp/":    {Exclude: []string{"tmp/**"}},
		"d/tmp/":  {Exclude: []string{"tmp/*"}},
		"e/":      {Include: []string{"d/*.csv"}},
		"d/e/":    {Include: []string{"/{c,d}/[a-z]*.csv"}},
		"b/":      {Files: []string{"a/x", "c/x"}},
	} {
		if !compiled(t, f).SkipsFolder(folder) {
			t.Errorf("%+v lists %s", f, folder)
		}
	}
}

// drawPattern returns a pattern, and a regular expression for the paths that it excludes.
func drawPattern(t *rapid.T) (string, *regexp.Regexp) {
	parts := map[string]string{"a": "a", "b": "b", "ab": "ab", "?": "[^/]", "[!a]": "[^/a]", "{a,b/a}": "(a|b/a)"}
	stars := map[string]string{"": "", "*": "[^/]*", "**": ".*"}
	var pattern, expression []string
	for range rapid.IntRange(1, 3).Draw(t, "names") {
		star := rapid.SampledFrom([]string{"", "*", "**"})
		text := star.Draw(t, "star")
		matched := stars[text]
		for range rapid.IntRange(1, 2).Draw(t, "parts") {
			part := rapid.SampledFrom([]string{"a", "b", "ab", "?", "[!a]", "{a,b/a}"}).Draw(t, "part")
			after := star.Draw(t, "star")
			text += part + after
			matched += parts[part] + stars[after]
		}
		if rapid.IntRange(0, 3).Draw(t, "folders") == 3 {
			text = "**/" + text
			matched = "(.*/)?" + matched
		}
		pattern = append(pattern, text)
		expression = append(expression, matched)
	}
	start := rapid.SampledFrom([][2]string{{"", "(^|/)"}, {"/", "^"}}).Draw(t, "start")
	end := rapid.SampledFrom([][2]string{{"", "($|/)"}, {"/", "/"}}).Draw(t, "end")
	return start[0] + strings.Join(pattern, "/") + end[0], regexp.MustCompile(start[1] + strings.Join(expression, "/") + end[1])
}

// shortPaths returns all paths of up to 6 bytes whose names consist of a and b.
func shortPaths() []string {
	paths := []string{"a", "b"}
	for i := 0; i < len(paths); i++ {
		for _, more := range []string{"a", "b", "/a", "/b"} {
			if len(paths[i]+more) <= 6 {
				paths = append(paths, paths[i]+more)
			}
		}
	}
	return paths
}

func TestPatternsAgreeWithRegularExpressions(t *testing.T) {
	paths := shortPaths()
	rapid.Check(t, func(t *rapid.T) {
		pattern, expression := drawPattern(t)
		s := Filter{Exclude: []string{pattern}}.Compile()
		for _, path := range paths {
			if s.SelectsPath(path) == expression.MatchString(path) {
				t.Fatalf("%s selects %s: %v (%v)", pattern, path, s.SelectsPath(path), s.Err())
			}
		}
	})
}

func TestSelectedFilesAreListed(t *testing.T) {
	paths := shortPaths()
	rapid.Check(t, func(t *rapid.T) {
		include, _ := drawPattern(t)
		exclude, _ := drawPattern(t)
		for _, f := range []Filter{{Include: []string{include}}, {Exclude: []string{exclude}}, {Include: []string{include}, Exclude: []string{exclude}}} {
			if err := checkConsistent(f, paths); err != nil {
				t.Fatal(err)
			}
		}
	})
}

// checkConsistent checks that a file which the patterns select is in no skipped folder, and that its
// filter is not refused for selecting nothing.
func checkConsistent(f Filter, paths []string) error {
	s := f.Compile()
	refused := s.err
	if refused != nil && !strings.HasPrefix(refused.Message, "filter matches no files") {
		return nil
	}
	s.err = nil
	for _, path := range slices.DeleteFunc(slices.Clone(paths), func(path string) bool { return !s.SelectsPath(path) }) {
		if refused != nil {
			return fmt.Errorf("%+v selects %s, but: %w", f, path, refused)
		}
		for i, c := range path {
			if c == '/' && s.SkipsFolder(path[:i+1]) {
				return fmt.Errorf("%+v selects %s and skips %s", f, path, path[:i+1])
			}
		}
	}
	return nil
}

func BenchmarkSelectsPath(b *testing.B) {
	many := make([]string, 1000)
	for i := range many {
		many[i] = fmt.Sprintf("name-%d*.tmp", i)
	}
	for name, f := range map[string]Filter{
		"include": {Include: []string{"*.csv"}},
		"exclude": {Exclude: []string{".git", "*.tmp", "logs/**/*.gz", "*.{o,a}", "[0-9]*x"}},
		"many":    {Exclude: many},
	} {
		s := compiled(b, f)
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				s.SelectsPath("warehouse/events/2026/12/26/part-00017.snappy.csv")
			}
		})
	}
}
