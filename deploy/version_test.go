//go:build integration

package deploy_test

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"godwit/internal/speedtest"
)

// versionHistory prints the Debian version of each commit in a small repository. The second commit
// is later than the first, although its local time is earlier.
const versionHistory = `
mkdir -p deploy cmd/godwit && cp "$0" deploy && git init --quiet
git config user.name test && git config user.email test@localhost
commit() {
	echo "$1" >cmd/godwit/VERSION && git add .
	GIT_COMMITTER_DATE=2026-12-29T$2 git commit --quiet --allow-empty --message change
	deploy/version.sh --debian
}
commit 0.5.0 12:00:00+0900
commit 0.5.0 08:00:00+0000
git tag v0.5.0 && deploy/version.sh --debian
commit 0.5.0 09:00:00+0000
commit 0.6.0 10:00:00+0000
`

func TestLaterCommitsUpgradeThePackage(t *testing.T) {
	dpkg := speedtest.Program(t, "dpkg")
	script, err := filepath.Abs("version.sh")
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), "bash", "-ec", versionHistory, script)
	cmd.Dir = t.TempDir()
	cmd.Env = []string{"PATH=/usr/bin:/bin", "HOME=" + cmd.Dir}
	out, err := cmd.CombinedOutput()
	versions := strings.Fields(string(out))
	if err != nil || len(versions) != 5 || versions[2] != "0.5.0" {
		t.Fatalf("want five versions, with 0.5.0 for the tag: %v\n%s", err, out)
	}
	earlier := versions[0]
	for _, later := range versions[1:] {
		if exec.CommandContext(t.Context(), dpkg, "--compare-versions", earlier, "lt", later).Run() != nil {
			t.Errorf("%s is no upgrade of %s", later, earlier)
		}
		earlier = later
	}
}
