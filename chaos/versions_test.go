//go:build integration

package chaos

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"godwit/chaos/nodes"
	"godwit/internal/speedtest"
	"godwit/storage/backend/s3/s3test"
)

// TestOldReleasesAreRefused_Long rolls one of two nodes back by more than one release.
func TestOldReleasesAreRefused_Long(t *testing.T) {
	speedtest.Long(t)
	for _, commit := range nodes.RefusedReleases {
		t.Run(commit, func(t *testing.T) {
			t.Parallel()
			old, err := nodes.BuildCommit(t.Context(), t.TempDir(), commit)
			if errors.Is(err, nodes.ErrNoHistory) {
				t.Skip(err)
			} else if err != nil {
				t.Fatal(err)
			}
			rollBack(t, old, commit == "c3b36fa" || commit == "01818fe") // these have all filters that status needs
		})
	}
}

func rollBack(t *testing.T, old string, servesStatus bool) {
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	stop := func(n *nodes.Node) {
		t.Helper()
		_, err := n.Terminate(ctx)
		must(err)
	}
	fake := s3test.NewFake(t)
	keys := []string{"AWS_ACCESS_KEY_ID=" + s3test.AccessKey, "AWS_SECRET_ACCESS_KEY=" + s3test.SecretKey}
	state := "s3://state/cluster?endpoint=" + fake.Endpoint
	c, err := nodes.New(ctx, nodes.Options{
		Binary: binary(t),
		Folder: t.TempDir(),
		Nodes:  2,
		Store:  func(int) (string, []string) { return state, keys },
	})
	if c != nil {
		t.Cleanup(c.Close)
	}
	must(err)
	n1 := c.Node("n1")
	n2 := c.Node("n2")
	env := environment(t, append(keys, "GODWIT_SERVER="+n1.URL())...)
	succeed := func(args ...string) string {
		t.Helper()
		r := godwit(t, env, args...)
		if r.code != 0 {
			t.Fatalf("godwit %v = %+v, want exit code 0", args, r)
		}
		return r.stdout
	}
	source := filepath.Join(c.Files(), "source")
	must(os.Mkdir(source, 0o700))

	stop(n2)
	n2.SetBinary(old)
	if err := n2.Revive(ctx, false); err == nil || !strings.Contains(err.Error(), "upgrade this node") {
		t.Fatalf("the release joined with %v, want it to exit and say why", err)
	}

	// Nothing stops a release that starts alone.
	stop(n1)
	must(n2.Start(ctx))
	if err := n1.Revive(ctx, false); err == nil || !strings.Contains(err.Error(), "upgrade all nodes to") {
		t.Fatalf("this version joined the release with %v, want it to exit and say why", err)
	}
	r := godwit(t, env, "status", "--server", n2.URL())
	if (r.code == 0) != servesStatus || strings.Contains(r.stderr, "node.outdated") == servesStatus {
		t.Errorf("status ended with %+v, want node.outdated: %t", r, !servesStatus)
	}

	// After a stop of all nodes, the upgrade may skip releases.
	stop(n2)
	n2.SetBinary(binary(t))
	must(n1.Start(ctx))
	must(n2.Start(ctx))
	succeed("sync", "create", "nightly", source, filepath.Join(c.Files(), "copy"), "--cron", "0 3 1 1 *")
}

// TestUpgradeLeavesNoWarning_Long replaces the last release on one node after another.
func TestUpgradeLeavesNoWarning_Long(t *testing.T) {
	speedtest.Long(t)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	old, err := nodes.BuildCommit(t.Context(), t.TempDir(), nodes.LastRelease)
	if errors.Is(err, nodes.ErrNoHistory) {
		t.Skip(err)
	}
	must(err)
	ctx := afterBuild(t, 3*time.Minute)
	state := "dir://" + t.TempDir()
	c, err := nodes.New(ctx, nodes.Options{
		Binary: old,
		Folder: t.TempDir(),
		Nodes:  3,
		Token:  rootToken,
		Store:  func(int) (string, []string) { return state, nil },
	})
	if c != nil {
		t.Cleanup(c.Close)
	}
	must(err)
	for _, n := range c.Nodes() {
		_, err := n.Terminate(ctx)
		must(err)
		n.SetBinary(binary(t))
		must(n.Start(ctx))
		must(c.AwaitMembers(ctx))
		members, err := n.Members(ctx)
		must(err)
		for name, member := range members {
			if len(member.Warnings) > 0 {
				t.Errorf("after the upgrade of %s, %s has the warnings %v", n.Name, name, member.Warnings)
			}
		}
	}
}
