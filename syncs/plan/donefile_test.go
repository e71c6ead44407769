package plan

import (
	"slices"
	"testing"

	"godwit/syncs/filter"
)

func TestDonePattern(t *testing.T) {
	for pattern, want := range map[string][]string{
		"{name}.done": {"d/a.tar.gz.done"},
		"ok-{stem}":   {"d/ok-a.tar"},
		"_SUCCESS":    {"_SUCCESS", "d/_SUCCESS"},
		"{name}.gz":   nil,
	} {
		if got := filter.ParseDonePattern(pattern).For("d/a.tar.gz"); !slices.Equal(got, want) {
			t.Errorf("%s: %q, want %q", pattern, got, want)
		}
	}
	for _, pattern := range []string{"{name}", "*.done", "{file}.ok", "${name}.ok", "{name}{stem}", "done/{name}", ".."} {
		if checkDoneFile(&Spec{Options: Options{DoneFile: pattern}}) == nil {
			t.Errorf("%s is accepted", pattern)
		}
	}
}

func FuzzDonePattern(f *testing.F) {
	f.Add("{name}.done", "a", "a.b/c")
	f.Add("x{stem}", "d/.é", "d/a.b")
	f.Add("READY", "d/e/f", "d.x/a")
	f.Fuzz(func(t *testing.T, text, a, b string) {
		p := filter.ParseDonePattern(text)
		valid := text != "" && checkDoneFile(&Spec{Options: Options{DoneFile: text}}) == nil
		if !valid || CheckPath(a) != nil || CheckPath(b) != nil {
			return
		}
		for _, first := range p.For(a) {
			for _, second := range p.For(b) {
				span := p.Span([]string{first, second})
				if !p.Matches(first) || min(a, b) <= span.After || span.EndsBefore(max(a, b)) {
					t.Errorf("%q and %q have the span %q", first, second, span)
				}
			}
		}
	})
}
