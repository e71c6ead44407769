//go:build integration

package chaos

import (
	"bytes"
	"context"
	"testing"

	"godwit/actors/record"
	"godwit/chaos/nodes"
	"godwit/cluster/placement"
	"godwit/internal/speedtest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/backend/webtest"
)

// TestWarmSetOutlivesItsNode_Long kills the node that runs a warm set while the set is
// downloading: another one ends the run.
func TestWarmSetOutlivesItsNode_Long(t *testing.T) {
	speedtest.Long(t)
	t.Parallel()
	const size = 20 * mib
	ctx := afterBuild(t, waitTimeout)
	fake := s3test.NewFake(t)
	env := []string{"AWS_ACCESS_KEY_ID=" + s3test.AccessKey, "AWS_SECRET_ACCESS_KEY=" + s3test.SecretKey, "AWS_ENDPOINT_URL=" + fake.Endpoint}
	c, err := nodes.New(ctx, nodes.Options{Binary: binary(t), Folder: t.TempDir(), Nodes: 3, Store: func(int) (string, []string) {
		return "s3://state/cluster?endpoint=" + fake.Endpoint, env
	}})
	if c != nil {
		t.Cleanup(c.Close)
	}
	if err != nil {
		t.Fatal(err)
	}
	origin := webtest.New(t, webtest.Options{Size: size, Seed: 5, Behavior: webtest.Behavior{Rate: rate}})
	_, err = c.Nodes()[0].CreateWarmSet(ctx, &pb.WarmSet{
		Name: "w", Manifest: []byte(origin.URL("/a") + "\n" + origin.URL("/b") + "\n"),
		Download: &pb.Transfer{Destination: &pb.Endpoint{Url: "s3://results/warm/"}, PartSize: 5 * mib},
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := origin.WaitServed(ctx, size/2); err != nil {
		t.Fatal(err)
	}
	members := make([]placement.Member, 3)
	for i, n := range c.Nodes() {
		members[i] = placement.Member{Name: n.Name, Weight: 1, State: placement.Alive}
	}
	keeper := c.Node(placement.Table(members, record.Shards)[record.ShardOf("w")])
	keeper.Kill()
	origin.Set(func(b *webtest.Behavior) { b.Rate = 0 })
	var shown *pb.WarmSet
	for shown == nil || shown.GetRunning() {
		if err := nodes.Idle(ctx, nodes.Glance); err != nil {
			t.Fatalf("waiting for the run of the set to end: %v; the set is %v\n%s", err, shown, c.Tails())
		}
		if now, err := nodes.AskAny(ctx, c, func(ctx context.Context, n *nodes.Node) (*pb.WarmSet, error) { return n.WarmSet(ctx, "w") }); err == nil {
			shown = now
		}
	}
	t.Logf("%s was killed", keeper.Name)
	if shown.GetCounts()["new"] != 2 || shown.GetSuccessTime() == nil {
		t.Errorf("after its node was killed the set is %v, want 2 new items and a success time\n%s", shown, c.Tails())
	}
	for _, name := range []string{"results/warm/a", "results/warm/b"} {
		if err := origin.Content().Verify(bytes.NewReader(fake.Objects()[name])); err != nil {
			t.Errorf("%s differs from the source: %v", name, err)
		}
	}
}
