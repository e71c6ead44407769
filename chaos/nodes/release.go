package nodes

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// LastRelease is the commit of the release that nodes are upgraded from.
const LastRelease = "5c806e7"

// RefusedReleases lists the commits of releases that are too old to share a cluster with this version.
var RefusedReleases = []string{"d3c924c", "b47905e", "443f0d7", "d2ea0d0", "b4a1031", "c3b36fa", "01818fe"}

// ErrNoHistory is returned if a commit is not available, as in a shallow clone or a source archive.
var ErrNoHistory = errors.New("the git history is incomplete; run git fetch --unshallow in a clone")

// BuildCommit compiles the godwit command at an earlier commit into folder and returns the binary's path. It uses
// -trimpath so that the build cache is shared across folders.
func BuildCommit(ctx context.Context, folder, commit string) (string, error) {
	root, err := exec.CommandContext(ctx, "git", "rev-parse", "--show-toplevel").Output()
	if err == nil {
		err = exec.CommandContext(ctx, "git", "cat-file", "-e", commit+"^{commit}").Run()
	}
	if err != nil {
		return "", fmt.Errorf("find commit %s: %w", commit, ErrNoHistory)
	}
	source := filepath.Join(folder, commit)
	archive := filepath.Join(folder, commit+".tar")
	bin := filepath.Join(folder, "godwit-"+commit)
	if err := os.MkdirAll(source, 0o700); err != nil {
		return "", fmt.Errorf("build commit %s: %w", commit, err)
	}
	for _, args := range [][]string{
		{"git", "-C", strings.TrimSpace(string(root)), "archive", "-o", archive, commit},
		{"tar", "-x", "-f", archive, "-C", source},
		{"go", "build", "-C", source, "-trimpath", "-buildvcs=false", "-ldflags=-w", "-o", bin, "./cmd/godwit"},
	} {
		if out, err := exec.CommandContext(ctx, args[0], args[1:]...).CombinedOutput(); err != nil {
			return "", fmt.Errorf("build commit %s: %s: %w\n%s", commit, args[0], err, out)
		}
	}
	return bin, errors.Join(os.Remove(archive), os.RemoveAll(source))
}
