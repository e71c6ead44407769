package repotest

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// decisionByText matches a line that compares the operation of an error, or looks for a fixed text in its
// message. The errors of other programs have other names, because their text is often all that they offer.
var decisionByText = regexp.MustCompile(
	`\b(e|err|cause|failure|Err)\.Op [!=]= ("\w|errcode\.|\w*Op\b|op[A-Z])|` +
		`strings\.(Contains|Cut\w*|Has\w+|Index)\([\w.()]*(\b(e|err|cause|failure|Err)|Error\(\w*\))\.(Op|Message|GetMessage\(\)), ("|Err|\w+Op\b)`)

// readersOfText read errors that released versions have stored or sent, which have no field for the reason.
var readersOfText = []string{"transfer/errcode/text.go"}

func TestNoDecisionDependsOnTheTextOfAnError(t *testing.T) {
	for _, line := range []string{
		`return e.Err.Op == opBlocked`,
		`return err.Op != errcode.OpReadSource`,
		`return strings.HasPrefix(e.Op, readOp)`,
		`cause, _, _ := strings.Cut(backend.AsError(err).Message, "; ")`,
		`return strings.HasPrefix(t.GetError().GetMessage(), "source: ")`,
	} {
		if !decisionByText.MatchString(line) {
			t.Errorf("the pattern misses %s", line)
		}
	}
	for _, p := range packages(t) {
		for _, name := range p.GoFiles {
			path := filepath.Join(p.Dir, name)
			if slices.Contains(readersOfText, filepath.ToSlash(path)) {
				continue
			}
			source, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			for line := range strings.Lines(string(source)) {
				if (strings.Contains(line, ".Op") || strings.Contains(line, "Message")) && decisionByText.MatchString(line) {
					t.Errorf("%s: use the code or the reason of the error in: %s", path, strings.TrimSpace(line))
				}
			}
		}
	}
}
