package chaos

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"godwit/chaos/nodes"
	"godwit/storage/backend/s3/s3test"
)

// TestReleasesAndNewerRecords rolls one of two nodes back to a release, before, while and after the
// cluster has syncs that the release cannot run.
func TestReleasesAndNewerRecords(t *testing.T) {
	long(t)
	for commit, options := range map[string][]string{
		nodes.ReleaseWithoutSyncs:  nil,
		nodes.ReleaseWithoutUpdate: {"--update"},
	} {
		t.Run(commit, func(t *testing.T) {
			t.Parallel()
			old, err := nodes.BuildCommit(t.Context(), t.TempDir(), commit)
			if errors.Is(err, nodes.ErrNoHistory) {
				t.Skip(err)
			} else if err != nil {
				t.Fatal(err)
			}
			rollBack(t, old, options)
		})
	}
}

func rollBack(t *testing.T, old string, options []string) {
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
			t.Fatalf("%v: %+v", args, r)
		}
		return r.stdout
	}
	awaitShards := func() {
		t.Helper()
		for {
			if members, _ := n1.Members(ctx); members["n2"].Shards > 0 {
				return
			}
			must(nodes.Idle(ctx, 10*nodes.Glance))
		}
	}
	source := filepath.Join(c.Files(), "source")
	must(os.Mkdir(source, 0o700))
	create := func(name string) []string {
		return append([]string{"sync", "create", name, source, filepath.Join(c.Files(), name), "--cron", "0 3 1 1 *"}, options...)
	}

	stop(n2)
	n2.SetBinary(old)
	must(n2.Start(ctx))
	awaitShards()
	if r := godwit(t, env, create("refused")...); !strings.Contains(r.stderr, "node.outdated") {
		t.Errorf("a new sync beside the release: %+v", r)
	}

	stop(n2)
	var names []string
	for i := range 6 {
		names = append(names, fmt.Sprint("nightly", i))
		succeed(create(names[i])...)
	}
	if err := n2.Revive(ctx, false); err == nil || !strings.Contains(err.Error(), "upgrade this node") {
		t.Fatalf("the release should exit and say why: %v", err)
	}

	// Nothing stops a release that starts alone, and it takes all shards.
	stop(n1)
	must(n2.Start(ctx))
	must(n1.Start(ctx))
	if list := succeed("sync", "ls"); strings.Count(list, "\nnightly") != len(names) {
		t.Errorf("some syncs are missing:\n%s", list)
	}
	if list := succeed("node", "ls"); !strings.Contains(strings.Join(strings.Fields(list), " "), "n2 ALIVE,outdated 0 ") {
		t.Errorf("the release should have no shards:\n%s", list)
	}

	stop(n2)
	for _, name := range names {
		succeed("sync", "rm", name)
	}
	if r := godwit(t, environment(t, keys...), "state", "fsck", "--repair", "--state-store", state); !strings.Contains(r.stdout, "may now join") {
		t.Fatalf("fsck: %+v", r)
	}
	must(n2.Start(ctx))
	awaitShards()
}
