package create

import (
	"strings"
	"testing"
)

func FuzzListedPatterns(f *testing.F) {
	f.Add([]byte("; comment\r\n- *.key \r\n-\u00a0a\u00a0b\nTrack #1\n-"))
	f.Add([]byte("a # comment"))
	f.Fuzz(func(t *testing.T, content []byte) {
		for _, pattern := range listedPatterns(string(content)) {
			if pattern == "" || pattern != strings.TrimSpace(pattern) || strings.ContainsAny(pattern[:1], "#;") {
				t.Errorf("%q has the pattern %q", content, pattern)
			}
		}
	})
}
