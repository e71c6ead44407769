package session

import (
	"os"
	"path/filepath"
	"testing"
)

func TestTheTokenFileIsReadForEachCall(t *testing.T) {
	file := filepath.Join(t.TempDir(), "token")
	if _, err := tokenSource(file); err == nil {
		t.Error("a missing file is accepted")
	}
	write := func(content string) {
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("first\n")
	token, err := tokenSource(file)
	if err != nil {
		t.Fatal(err)
	}
	for _, step := range [][2]string{{"first\n", "first"}, {"second", "second"}, {"", "second"}} {
		write(step[0])
		if got, err := token(t.Context()); got != step[1] || err != nil {
			t.Errorf("with %q in the file: %q, %v", step[0], got, err)
		}
	}
}
