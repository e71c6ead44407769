package filter

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestSetsAgreeWithTheirPatterns(t *testing.T) {
	paths := shortPaths()
	piece := rapid.SampledFrom([]string{"a", "b", "ab", "/", "/", "a/", "/b", "*", "**", "**/", "?", `\/`})
	rapid.Check(t, func(t *rapid.T) {
		parser := patternParser{exclude: rapid.Bool().Draw(t, "exclude")}
		var all []pattern
		for _, pieces := range rapid.SliceOfN(rapid.SliceOfN(piece, 1, 5), 1, 4).Draw(t, "patterns") {
			alternatives, _ := parser.parse(strings.Join(pieces, "")) // a refused text has none
			all = append(all, alternatives...)
		}
		set := newPatternSet(all)
		for _, file := range paths {
			folder := file + "/"
			for _, path := range []string{file, folder} {
				if want := slices.ContainsFunc(all, func(p pattern) bool { return p.matches(path) }); set.matches(path) != want {
					t.Fatalf("matches %s: want %t", path, want)
				}
			}
			if want := slices.ContainsFunc(all, func(p pattern) bool { return p.mayMatchBelow(folder) }); set.mayMatchBelow(folder) != want {
				t.Fatalf("may match below %s: want %t", folder, want)
			}
		}
	})
}

// numbered returns n texts that differ in a number.
func numbered(format string, n int) []string {
	texts := make([]string, n)
	for i := range texts {
		texts[i] = fmt.Sprintf(format, i)
	}
	return texts
}

func TestFewOfManyPatternsAreTried(t *testing.T) {
	const path = "data/run-7/logs/index.html"
	for _, format := range []string{"run-%d", "run-%d/", "/data/run-%d/logs/index.html", "data/run-%d/**", "**/run-%d/*/*.html"} {
		set := compiled(t, Filter{Exclude: numbered(format, 1000)}).exclude
		tried := 0
		for patterns := range set.candidates(path) {
			tried += len(patterns)
		}
		if tried > 4 || !set.matches(path) {
			t.Errorf("%s: %d patterns are tried, and the result is %t", format, tried, set.matches(path))
		}
	}
	if set := compiled(t, Filter{Include: numbered("/data/run-%d/index.html", 1000)}).include; len(set.wild) > 0 {
		t.Errorf("%d plain paths are tried on each folder", len(set.wild))
	}
}

func BenchmarkLongLists(b *testing.B) {
	const n = 20_000
	paths := numbered("warehouse/events/%06d/part.csv", n)
	for name, f := range map[string]Filter{
		"exclude names": {Exclude: numbered("name-%d.csv", n)},
		"exclude paths": {Exclude: paths},
		"include paths": {Include: paths},
		"files":         {Files: paths},
	} {
		s := compiled(b, f)
		b.Run(name+"/file", func(b *testing.B) {
			for b.Loop() {
				s.SelectsPath("warehouse/events/2026/12/26/part-00017.snappy.csv")
			}
		})
		b.Run(name+"/folder", func(b *testing.B) {
			for b.Loop() {
				s.SkipsFolder("warehouse/events/2026/12/26/")
			}
		})
		b.Run(name+"/compile", func(b *testing.B) {
			for b.Loop() {
				f.Compile()
			}
		})
	}
}
