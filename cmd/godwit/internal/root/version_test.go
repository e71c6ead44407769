package root

import (
	"os"
	"strings"
	"testing"
)

func TestVersionOfABuild(t *testing.T) {
	const commit = "0123456789abcdef"
	for _, tc := range []struct {
		build        build
		module, want string
	}{
		{build{Revision: commit}, "v1.2.3", "1.2.3"},
		{build{Revision: commit}, "v0.0.0-20260101000000-0123456789ab", "1.2.3+01234567"},
		{build{Revision: commit, Modified: true}, "v1.2.3+dirty", "1.2.3+01234567.dirty"},
		{build{}, "v1.2.4-0.20260101000000-0123456789ab", "1.2.4-0.20260101000000-0123456789ab"},
		{build{}, "(devel)", "1.2.3+devel"},
	} {
		if got := tc.build.deriveVersion("1.2.3", tc.module); got != tc.want {
			t.Errorf("module version %s gives %s, want %s", tc.module, got, tc.want)
		}
	}
}

func TestFilesHaveTheVersion(t *testing.T) {
	file, err := os.ReadFile("../../VERSION")
	if err != nil {
		t.Fatal(err)
	}
	number := strings.TrimSpace(string(file))
	for path, want := range map[string]string{
		"deploy/helm/godwit/Chart.yaml": "\nversion: " + number + "\nappVersion: " + number + "\n",
		"clients/python/pyproject.toml": "\nversion = \"" + number + "\"\n",
		"CHANGELOG.md":                  "\n## " + number,
	} {
		text, err := os.ReadFile("../../../../" + path)
		if err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(string(text), want) {
			t.Errorf("%s lacks %q; run deploy/version.sh %s", path, want, number)
		}
	}
}
