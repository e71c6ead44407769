package main

import (
	"path/filepath"
	"strings"
	"testing"

	"godwit/transfer/errcode"
)

// root is the root of the repository, as seen from here.
const root = "../.."

func rendered(t *testing.T, name string, codes codeList) string {
	t.Helper()
	page, err := render(name, codes)
	if err != nil {
		t.Fatal(err)
	}
	return string(page)
}

func TestGeneratedPagesAreCurrent(t *testing.T) {
	for _, name := range generatedPages {
		if read(t, filepath.Join(root, "docs", name)) != rendered(t, name, errcode.Codes()) {
			t.Errorf("docs/%s is not current: go run ./docs/gen", name)
		}
	}
}

func TestCodesAreSorted(t *testing.T) {
	codes := codeList{
		{Code: "e", Class: errcode.Restart, Exit: 9, HTTP: 502, WebStatus: "TIMEOUT", Advice: "E."},
		{Code: "d", Class: errcode.Transient, Exit: 1, HTTP: 502, WebStatus: "GONE", Advice: "D."},
		{Code: "c", Class: errcode.Restart, Exit: 1, HTTP: 504, WebStatus: "TIMEOUT", Advice: "C."},
		{Code: "b", Class: errcode.Restart, Exit: 1, HTTP: 502, WebStatus: "GONE", Advice: "B."},
		{Code: "a", Class: errcode.Restart, Exit: 1, HTTP: 502, WebStatus: "TIMEOUT", Advice: "A."},
	}
	for name, want := range map[string]string{
		"errors.md": "|`a`|1|502|restart|A.|\n|`b`|1|502|restart|B.|\n|`c`|1|504|restart|C.|\n" +
			"|`client.interrupted`|130|||",
		"dev/web-error-status.md": "| `GONE` | `b`, `d` |\n| `TIMEOUT` | `a`, `c`, `e` |\n",
	} {
		if page := rendered(t, name, codes); !strings.Contains(page, want) {
			t.Errorf("%s lacks\n%s\nin\n%s", name, want, page)
		}
	}
}
