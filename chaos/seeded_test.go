package chaos

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/chaos/nodes"
)

// seededBugs are typical bugs for a program like this. They are added on purpose, to prove that the
// checks detect them. Each is a source patch in testdata/bugs.
var seededBugs = []struct {
	name string
	// promise is the id of the promise that the bug breaks; kinds are the faults that expose the
	// bug.
	promise string
	kinds   []string
}{
	{"whole_answer", "S2", []string{"origin.reset", "origin.whole"}},
	{"other_content", "S2", []string{"origin.change"}},
	{"webhook_id", "S5", []string{"receiver.refused"}},
	{"blind_write", "S3", []string{"kill"}},
}

// protocolBugs maps further source patches to the property test of package protocols that must
// detect each.
var protocolBugs = map[string]string{
	"end_of_data": "ftp-down", "trusted_size": "sftp-down", "other_resource": "http-down", "unsynced_bytes": "sftp-up",
}

// patched returns the path of the file that a patch changes, relative to the module root, and the
// file's patched text.
func patched(name string) (file, text string, err error) {
	patch, err := os.ReadFile(filepath.Join("testdata", "bugs", name+".patch"))
	if err != nil {
		return "", "", err
	}
	_, change, _ := strings.Cut(string(patch), "\n+++ b/")
	file, change, _ = strings.Cut(change, "\n")
	source, err := os.ReadFile(filepath.Join("..", file))
	if err != nil {
		return "", "", err
	}
	text = string(source)
	for hunk := range strings.SplitSeq(change, "\n@@ ") {
		var before, after strings.Builder
		_, lines, _ := strings.Cut(hunk, "\n")
		for line := range strings.Lines(lines) {
			if line[0] != '+' {
				before.WriteString(line[1:])
			}
			if line[0] != '-' {
				after.WriteString(line[1:])
			}
		}
		if n := strings.Count(text, before.String()); n != 1 {
			return "", "", fmt.Errorf("%d places of %s match testdata/bugs/%s.patch: adapt the patch to the source", n, file, name)
		}
		text = strings.Replace(text, before.String(), after.String(), 1)
	}
	return file, text, nil
}

func TestSeededBugsApply(t *testing.T) {
	for _, b := range seededBugs {
		if _, _, err := patched(b.name); err != nil {
			t.Error(err)
		}
	}
	for name := range protocolBugs {
		if _, _, err := patched(name); err != nil {
			t.Error(err)
		}
	}
}

// overlayWith returns the file for the -overlay flag of the go command that adds a bug.
func overlayWith(t *testing.T, name string) string {
	t.Helper()
	file, text, err := patched(name)
	if err != nil {
		t.Fatal(err)
	}
	root, err := filepath.Abs("..")
	if err != nil {
		t.Fatal(err)
	}
	folder := t.TempDir()
	changed := filepath.Join(folder, "changed.go")
	overlay := filepath.Join(folder, "overlay.json")
	replace, err := json.Marshal(map[string]any{"Replace": map[string]string{filepath.Join(root, file): changed}})
	if err != nil {
		t.Fatal(err)
	}
	for path, body := range map[string][]byte{changed: []byte(text), overlay: replace} {
		if err := os.WriteFile(path, body, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return overlay
}

// buildSeeded compiles godwit with a bug.
func buildSeeded(t *testing.T, name string) string {
	t.Helper()
	bin, err := nodes.Build(t.Context(), t.TempDir(), "-overlay", overlayWith(t, name))
	if err != nil {
		t.Fatal(err)
	}
	return bin
}

// TestSeededBugsAreSeen checks that a mix reports a violation for each seeded bug.
func TestSeededBugsAreSeen(t *testing.T) {
	long(t)
	for _, b := range seededBugs {
		t.Run(b.name, func(t *testing.T) {
			r, err := RunMix(t.Context(), MixOptions{
				Binary: buildSeeded(t, b.name), Folder: t.TempDir(), Scenario: Scenario{Name: b.name, Kinds: b.kinds},
				Store: "memory", NearStore: true, Seed: 1, Duration: 20 * time.Second, Pause: time.Second, Transfers: 12, Logf: t.Logf,
			})
			if err != nil {
				t.Fatal(err)
			}
			if !slices.ContainsFunc(r.Violations(), func(v string) bool { return strings.HasPrefix(v, b.promise+" ") }) {
				t.Errorf("the bug was not seen:\n%s", r.String())
			}
		})
	}
}

func TestProtocolBugsAreSeen(t *testing.T) {
	long(t)
	for name, subject := range protocolBugs {
		t.Run(name, func(t *testing.T) {
			out, err := exec.CommandContext(t.Context(), "go", "test", "-vet=off", "-overlay", overlayWith(t, name),
				"./protocols", "-run", "Property/"+subject, "-cases", "2000").CombinedOutput()
			if err == nil || !strings.Contains(string(out), "success with") {
				t.Errorf("the bug was not seen: %v\n%s", err, out)
			}
		})
	}
}
