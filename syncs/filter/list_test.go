package filter

import (
	"strconv"
	"strings"
	"testing"
)

func TestListInOnePatternIsMistake(t *testing.T) {
	for text, correction := range map[string]string{
		"*.txt,*.log":      "{*.txt,*.log}",
		"*.txt, *.log":     "{*.txt,*.log}",
		"*.txt|*.log":      "{*.txt,*.log}",
		"*.txt;*.log":      "{*.txt,*.log}",
		"*.txt *.log":      "{*.txt,*.log}",
		"*.txt,keep,*.log": "{*.txt,keep,*.log}",
		"*.bak *~":         "{*.bak,*~}",
		"tmp*, *.log":      "{tmp*,*.log}",
		"tmp/*,cache/*":    "{tmp/*,cache/*}",
	} {
		got := Patterns{Filter: Filter{Exclude: []string{text}}}.Mistakes()
		if len(got) != 1 || !strings.Contains(got[0], strconv.Quote(correction)) {
			t.Errorf("%s: got %q, want the correction %s", text, got, correction)
		}
	}
	ordinary := []string{
		"Smith, J*", "*Smith, J*", "* - Copy.*", "* *", "*,*", "*.c,v", "*1,5*", "* (*).jpg", "*Final Report*", "IMG* copy*",
		"Screenshot * at *.png", "Report* *.pdf", "{*.txt,*.log}", "*.{txt,log}", "*.txt[,]*.log", `*.txt\,*.log`, "- *.log",
	}
	if got := (Patterns{Filter: Filter{Exclude: ordinary}}).Mistakes(); len(got) > 0 {
		t.Errorf("got %q", got)
	}
}
