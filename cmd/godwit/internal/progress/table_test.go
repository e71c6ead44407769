package progress

import (
	"strings"
	"testing"

	"godwit/cmd/godwit/internal/cli"
)

func TestRowsFitTheTerminal(t *testing.T) {
	for _, name := range []string{"a.iso", strings.Repeat("long-", 30) + ".iso", strings.Repeat("文件", 40), "evil\x1b[31m"} {
		rows := [][]string{
			{"ID", "NAME", "STATUS", "PROGRESS", "NODE"},
			{"t2jr36mp", name, "paused (by user, no network, needs attention)", "41%", "godwit-0.godwit.default.svc"},
		}
		aligned := alignRows(rows, 80)
		line := strings.Join(aligned[1], columnGap)
		if width := cli.Width(line); width > 80 || width != cli.Width(strings.Join(aligned[0], columnGap)) {
			t.Errorf("row is too wide or not aligned: %q", aligned)
		}
		if !strings.HasPrefix(line, "t2jr36mp  ") || !strings.Contains(line, "paused") || strings.Contains(line, "\x1b") {
			t.Errorf("got %q", line)
		}
	}
}

func TestLongIDStaysWhole(t *testing.T) {
	const id = "nightly-export-of-orders-2027-01-04"
	rows := alignRows([][]string{{"ID", "NAME", "STATUS"}, {id, strings.Repeat("a", 30), strings.Repeat("b", 30)}}, 80)
	if line := strings.Join(rows[1], columnGap); rows[1][0] != id || cli.Width(line) > 80 {
		t.Errorf("got %q", line)
	}
}
