package sftp

import (
	"strings"
	"testing"
)

func TestMessageKeepsTextOfServer(t *testing.T) {
	for text, want := range map[string]string{
		"":                   "read the file",
		"Permission denied.": "read the file",
		"Too many\nfiles":    `read the file ("Too many\nfiles")`,
	} {
		if err := refused(&statusError{code: statusDenied, text: text}, "f"); !strings.HasSuffix(err.Error(), want) {
			t.Errorf("for %q: %v", text, err)
		}
	}
}
