package sftp

import (
	"strings"
	"testing"
)

func TestMessageKeepsTextOfServer(t *testing.T) {
	for text, want := range map[string]string{
		"":                   "read file: permission denied",
		"Permission denied.": "read file: permission denied",
		"Too many\nfiles":    `read file: permission denied ("Too many\nfiles")`,
	} {
		if err := refused(&statusError{code: statusDenied, text: text}, "f"); !strings.HasSuffix(err.Error(), want) {
			t.Errorf("for %q: %v", text, err)
		}
	}
}
