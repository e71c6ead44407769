package cli

import (
	"strings"
	"testing"
	"unicode/utf8"
)

func TestListsFitTheTerminal(t *testing.T) {
	long := "s3://lake/" + strings.Repeat("größe/", 20) + "a.csv"
	table := &TextTable{}
	table.AddTitles("ID", "STATUS", "SOURCE", "NODE", "NOTES")
	table.Add("first", "running", long, "-", "")
	table.Add("second", "failed", "/srv/b", "n1", "a sentence is wrapped at spaces, and loses nothing")
	printed := func(width int) string {
		var out strings.Builder
		table.print(&out, width)
		return out.String()
	}
	want := `ID      STATUS
first   running
  source: s3://lake/größe/grö…röße/a.csv
second  failed
  source: /srv/b  node: n1
  notes: a sentence is wrapped at
         spaces, and loses nothing
`
	if got := printed(40); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
	if got := printed(0); strings.Count(got, "\n") != 3 || !strings.Contains(got, long) {
		t.Errorf("a pipe gets\n%s", got)
	}
	for width := 1; width < 250; width++ {
		for line := range strings.SplitSeq(printed(width), "\n") {
			if width > 12 && utf8.RuneCountInString(line) > width {
				t.Errorf("%q exceeds %d columns", line, width)
			}
		}
	}
}

func TestWrappedMessageKeepsAHostKeyWhole(t *testing.T) {
	key := "AAAAE2VjZHNh" + strings.Repeat("x/", 60) + "="
	if lines := WrapMessage("add this line: example.com ecdsa-sha2-nistp256 "+key, 60); lines[len(lines)-1] != key {
		t.Errorf("the lines are %q", lines)
	}
}
