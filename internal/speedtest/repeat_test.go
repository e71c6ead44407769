package speedtest

import (
	"os"
	"path/filepath"
	"testing"
)

func TestRepeatListsSkippedAndShortenedTests(t *testing.T) {
	if Current() != TierDefault {
		t.Skip("only the default tier writes the list")
	}
	const entry = "\tTestRepeatListsSkippedAndShortenedTests\n"
	for name, c := range map[string]struct {
		body   func(*testing.T)
		listed bool
	}{
		"Full":           {func(t *testing.T) { Full(t) }, true},
		"Program":        {func(t *testing.T) { Program(t, "go") }, true},
		"Missing":        {func(t *testing.T) { Missing(t, "on purpose") }, true},
		"more cases":     {func(t *testing.T) { Cases(t, 1, 2, 3) }, true},
		"the same cases": {func(t *testing.T) { Cases(t, 1, 1, 3) }, false},
	} {
		list := filepath.Join(t.TempDir(), "list")
		t.Setenv(repeatVariable, list)
		t.Run(name, c.body)
		want := ""
		if c.listed {
			want = packageDir + entry
		}
		if got, _ := os.ReadFile(list); string(got) != want {
			t.Errorf("%s: the list is %q, want %q", name, got, want)
		}
	}
}
