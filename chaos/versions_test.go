//go:build integration

package chaos

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"godwit/actors/record"
	"godwit/chaos/nodes"
	"godwit/internal/speedtest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/s3/s3test"
)

// versions is a cluster whose nodes can run an earlier release.
type versions struct {
	*testing.T
	*nodes.Cluster
	ctx context.Context
	old string // the release's program
}

// startRelease starts a cluster of the release with the given commit.
func startRelease(t *testing.T, commit string, size int) *versions {
	old, err := nodes.BuildCommit(t.Context(), t.TempDir(), commit)
	if errors.Is(err, nodes.ErrNoHistory) {
		t.Skip(err)
	}
	v := &versions{T: t, ctx: afterBuild(t, 5*time.Minute), old: old}
	v.must(err)
	state := "s3://state/cluster?endpoint=" + s3test.NewFake(t).Endpoint
	keys := []string{"AWS_ACCESS_KEY_ID=" + s3test.AccessKey, "AWS_SECRET_ACCESS_KEY=" + s3test.SecretKey}
	v.Cluster, err = nodes.New(v.ctx, nodes.Options{
		Binary: old,
		Folder: t.TempDir(),
		Nodes:  size,
		Store:  func(int) (string, []string) { return state, keys },
	})
	if v.Cluster != nil {
		t.Cleanup(v.Close)
	}
	v.must(err)
	return v
}

func (v *versions) must(err error) {
	v.Helper()
	if err != nil {
		v.Fatal(err)
	}
}

// stop stops a node, and sets the program for its next start.
func (v *versions) stop(n *nodes.Node, next string) {
	v.Helper()
	_, err := n.Terminate(v.ctx)
	v.must(err)
	n.SetBinary(next)
}

// run sends a command to a node with the node's own program.
func (v *versions) run(n *nodes.Node, args ...string) {
	v.Helper()
	p, err := nodes.Start(n.Binary(), args, environment(v.T, "GODWIT_SERVER="+n.URL()))
	v.must(err)
	v.Cleanup(p.Kill)
	if r := wait(v.T, p); r.code != 0 {
		v.Fatalf("godwit %v on %s = %+v, want exit code 0", args, n.Name, r)
	}
}

func (v *versions) url(name string) string { return "file://" + filepath.Join(v.Files(), name) }

// TestOldReleasesAreRefused_Long mixes this version with the releases before the last.
func TestOldReleasesAreRefused_Long(t *testing.T) {
	speedtest.Long(t)
	for _, commit := range speedtest.SampleOf(nodes.RefusedReleases, 1) {
		t.Run(commit, func(t *testing.T) {
			t.Parallel()
			v := startRelease(t, commit, 2)
			n1 := v.Node("n1")
			n2 := v.Node("n2")
			v.stop(n1, binary(t))
			if err := n1.Revive(v.ctx, false); err == nil || !strings.Contains(err.Error(), "upgrade all nodes to") {
				t.Fatalf("this version joined the release with %v, want it to exit and say why", err)
			}

			// The refused node has left the store to the release.
			v.stop(n2, v.old)
			v.must(n2.Start(v.ctx))

			// After a stop of all nodes, the upgrade may skip releases.
			v.stop(n2, v.old)
			v.must(n1.Start(v.ctx))
			v.must(os.Mkdir(filepath.Join(v.Files(), "source"), 0o700))
			v.run(n1, "sync", "create", "nightly", v.url("source"), v.url("copy"), "--cron", "0 3 1 1 *")

			// The release refuses the store if it checks for a format that it lacks. Otherwise it gets no jobs.
			if err := n2.Revive(v.ctx, false); err == nil {
				v.awaitOutdated(n1, n2)
			} else if !strings.Contains(err.Error(), "upgrade this node") {
				t.Errorf("the release exited with %v, want it to say why", err)
			}
		})
	}
}

// awaitOutdated waits until n has all shards, and lists the other node as outdated.
func (v *versions) awaitOutdated(n, other *nodes.Node) {
	v.Helper()
	for {
		members, err := n.Members(v.ctx)
		if err == nil && members[other.Name].Impairment == "outdated" && members[n.Name].Shards == record.Shards {
			return
		}
		if nodes.Idle(v.ctx, 10*nodes.Glance) != nil {
			v.Fatalf("the members are %+v, %v; want %s outdated and without shards", members, err, other.Name)
		}
	}
}

// TestUpgradeAndDowngrade_Long replaces the last release on one node after another, and then goes back in the same way.
// Jobs run all the time, and each version creates some of them. The last release finishes them all.
func TestUpgradeAndDowngrade_Long(t *testing.T) {
	speedtest.Long(t)
	v := startRelease(t, nodes.LastRelease, 3)
	content := bytes.Repeat([]byte("0123456789abcdef"), 17*mib/16) // a sync copies it with a transfer
	v.must(os.Mkdir(filepath.Join(v.Files(), "source"), 0o700))
	v.must(os.WriteFile(filepath.Join(v.Files(), "source", "large"), content, 0o600))
	first := v.Node("n1")
	v.run(first, "completion", "create", "all")

	var ids []string
	submit := func(n *nodes.Node) {
		t.Helper()
		id := fmt.Sprintf("job%d", len(ids))
		ids = append(ids, id)
		v.run(n, "cp", v.url("source/large"), v.url(id), "--id", id, "--completion-group", "all", "--limit-rate", "32K", "--detach")
		v.run(n, "sync", "create", id, v.url("source/"), v.url(id+"-mirror/"), "--limit-rate", "512K") // about 30 s
		v.run(n, "sync", "run", id, "--detach")
	}
	submit(first)
	for _, program := range []string{binary(t), v.old} {
		for _, n := range v.Nodes() {
			v.stop(n, program)
			v.must(n.Start(v.ctx))
			v.must(v.AwaitMembers(v.ctx))
			submit(n)
			awaitEach(v.ctx, t, v.Cluster, ids, func(shown *pb.Transfer) bool { return shown.GetStatus() == pb.Transfer_RUNNING })
			v.wantHealthy(n)
		}
	}

	v.run(first, "completion", "enable", "all")
	for _, id := range ids {
		v.run(first, "transfer", "set", id, "--limit-rate", "1G")
		v.run(first, "sync", "set", id, "--limit-rate", "1G") // for the next run, which compares the new file
	}
	v.run(first, "completion", "wait", "all")
	for _, id := range ids {
		v.run(first, "sync", "run", id)
		for _, name := range []string{id, id + "-mirror/large"} {
			if got, err := os.ReadFile(filepath.Join(v.Files(), name)); !bytes.Equal(got, content) {
				t.Errorf("%s has %d bytes that differ from the source, %v", name, len(got), err)
			}
		}
	}
}

// wantHealthy checks that n sees no member with a warning or an impairment.
func (v *versions) wantHealthy(n *nodes.Node) {
	v.Helper()
	members, err := n.Members(v.ctx)
	v.must(err)
	for name, member := range members {
		if len(member.Warnings) > 0 || member.Impairment != "" {
			v.Errorf("after the restart of %s, %s is %+v", n.Name, name, member)
		}
	}
}
