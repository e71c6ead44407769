package cli

import (
	"os"
	"path/filepath"
	"testing"
)

func TestReadSecretTakesTheFirstOfAFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "tokens")
	for content, want := range map[string]string{
		"one-token": "one-token",
		"\ufeff# of the cluster\r\nfirst-token\r\nsecond-token\r\n": "first-token",
		"# nothing\n": "",
	} {
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := ReadSecret("--api-token-file", file); err != nil || got != want {
			t.Errorf("ReadSecret of a file with %q = %q, %v; want %q, nil", content, got, err, want)
		}
	}
}
