package nodetest

import (
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"godwit/node/config"
	"godwit/node/health/fileroot"
	"godwit/storage/backend/webtest"
)

// Must returns a function that fails the test if err is non-nil, and otherwise returns value.
func Must[T any](value T, err error) func(testing.TB) T {
	return func(p testing.TB) T {
		p.Helper()
		if err != nil {
			p.Fatal(err)
		}
		return value
	}
}

// WantConfigError fails the test unless err is a configuration error for the given key.
func WantConfigError(t *testing.T, err error, key string) {
	t.Helper()
	if e, ok := errors.AsType[*config.Error](err); !ok || e.Key != key {
		t.Fatalf("error %v, want one about %q", err, key)
	}
}

// CheckContent fails the test unless the file at path matches the content served by origin.
func CheckContent(t *testing.T, path string, origin *webtest.Origin) {
	t.Helper()
	got, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	want := make([]byte, origin.Content().Size)
	if _, err := origin.Content().ReadAt(want, 0); err != nil && !errors.Is(err, io.EOF) {
		t.Fatal(err)
	}
	if string(got) != string(want) {
		t.Fatalf("the file has %d bytes and differs from the %d of the origin", len(got), len(want))
	}
}

// NoCanary fails the test if any file under dir contains the test secret "CANARY" in plain text.
func NoCanary(t *testing.T, dir string) {
	t.Helper()
	files := 0
	err := filepath.WalkDir(dir, func(path string, d os.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		content, err := os.ReadFile(path)
		if strings.Contains(string(content), "CANARY") {
			t.Errorf("%s holds the secret", path)
		}
		files++
		return err
	})
	if err != nil || files < 3 {
		t.Fatalf("%d files, %v", files, err)
	}
}

// NamesIn returns the names of the entries in a file root, excluding the marker file.
func NamesIn(t testing.TB, root string) (names []string) {
	t.Helper()
	entries, err := os.ReadDir(root)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), fileroot.MarkerPrefix) {
			names = append(names, e.Name())
		}
	}
	return names
}

// AuditLine is a line of the audit log.
type AuditLine struct {
	Kind, Caller, User, Role, Namespace, Action, Result, Cause, From string
	Targets                                                          []string
	Details                                                          map[string]string
}

// ReadAudit returns the lines of an audit log, and its text.
func ReadAudit(t *testing.T, path string) (lines []AuditLine, text string) {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for raw := range strings.Lines(string(content)) {
		var line AuditLine
		if err := json.Unmarshal([]byte(raw), &line); err != nil || (line.From == "") != (line.Action == "SyncDeletedFiles" || line.Action == "SyncRemovedSources") {
			t.Fatalf("the audit line %s: %v; want JSON with a From unless a sync deleted or removed files", raw, err)
		}
		lines = append(lines, line)
	}
	return lines, string(content)
}
