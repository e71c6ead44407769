//go:build integration

package chaos

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/chaos/history"
	"godwit/chaos/nodes"
	"godwit/client"
	"godwit/internal/speedtest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/webtest"
	"godwit/storage/state/postgres/postgrestest"
)

func TestSimulatedRollbacks(t *testing.T) {
	t.Parallel()
	scenario, err := FindScenario(history.FaultRollback)
	postgrestest.Check(t, err)
	r, err := Simulate(t.Context(), SimulationOptions{Folder: t.ArtifactDir(), Seed: 1, Mix: MixOptions{Scenario: scenario, Faults: 10}})
	postgrestest.Check(t, err)
	for _, v := range r.Runs[0].Violations() {
		t.Errorf("the rollbacks broke a promise: %v", v)
	}
	if _, total := r.Faults(); total < 10 {
		t.Errorf("only %d rollbacks were judged", total)
	}
}

// TestFailoverToALaggingStandby_Long promotes a standby of PostgreSQL that lacks five seconds, with a revocation,
// while three nodes run downloads.
func TestFailoverToALaggingStandby_Long(t *testing.T) {
	speedtest.Long(t)
	const downloads, lag = 12, 5 * time.Second
	ctx := afterBuild(t, 5*time.Minute)
	check := func(err error) {
		t.Helper()
		postgrestest.Check(t, err)
	}
	primary := postgrestest.New(t)
	standby := primary.Standby(t)
	c, err := nodes.New(ctx, nodes.Options{Binary: binary(t), Folder: t.TempDir(), Nodes: 3, Token: rootToken, Store: func(int) (string, []string) {
		return postgrestest.URL(primary.Addr + "," + standby.Addr), nil
	}})
	if c != nil {
		t.Cleanup(c.Close)
	}
	check(err)
	first := c.Nodes()[0]
	token, err := first.CreateToken(ctx, "leaked", "admin", 0)
	check(err)
	origin := webtest.New(t, webtest.Options{Size: 4 * mib, Seed: 3, Behavior: webtest.Behavior{Rate: 128 << 10}})
	var ids []string
	for i := range downloads {
		id := fmt.Sprint("d", i)
		ids = append(ids, id)
		wanted := download(id, origin.URL("/"+id), filepath.Join(c.Files(), id))
		wanted.Connections = 1
		_, err := first.Create(ctx, wanted, true)
		check(err)
	}
	awaitEach(ctx, t, c, ids, func(shown *pb.Transfer) bool { return shown.GetProgress().GetBytesDone() > 0 })
	position, err := postgrestest.Query(postgrestest.URL(primary.Addr), "SELECT pg_current_wal_lsn()")
	check(err)
	check(postgrestest.Await(ctx, postgrestest.URL(standby.Addr), fmt.Sprintf("SELECT 1 WHERE pg_last_wal_replay_lsn() >= '%s'", position[0][0])))

	standby.Crash()
	check(first.RevokeToken(ctx, "leaked"))
	check(nodes.Idle(ctx, lag))
	primary.Crash()
	failed := time.Now()
	check(standby.Start())
	_, err = postgrestest.Query(postgrestest.URL(standby.Addr), "SELECT pg_promote()")
	check(err)

	for _, n := range c.Nodes() {
		for !slices.ContainsFunc(n.Complaints(), func(line string) bool {
			return strings.Contains(line, rollbackReport) && !strings.Contains(line, `"teams"`)
		}) {
			check(nodes.Idle(ctx, 5*nodes.Glance))
		}
	}
	last := map[string]int64{}
	awaitEach(ctx, t, c, ids, func(shown *pb.Transfer) bool {
		before, seen := last[shown.GetId()]
		done := shown.GetProgress().GetBytesDone()
		if shown.GetStatus() == pb.Transfer_RUNNING {
			last[shown.GetId()] = done
		}
		return (seen && done > before) || client.Terminal(shown.GetStatus())
	})
	t.Logf("all downloads moved %v after the crash of the primary", time.Since(failed))
	for _, n := range c.Nodes() {
		revoked, err := n.NewClient(client.Config{Token: token.GetSecret()})
		check(err)
		_, err = revoked.Get(ctx, ids[0])
		if outcome, _ := outcomeOfCall("get", err); outcome != history.Refused {
			t.Errorf("%s does not refuse the revoked token: %v", n.Name, err)
		}
	}
	awaitEach(ctx, t, c, ids, in(pb.Transfer_COMPLETED))
	for _, id := range ids {
		matches(t, filepath.Join(c.Files(), id), origin.Content())
	}
}

// awaitEach waits until each transfer has met a condition.
func awaitEach(ctx context.Context, t *testing.T, c *nodes.Cluster, ids []string, met func(*pb.Transfer) bool) {
	t.Helper()
	for waiting := slices.Clone(ids); len(waiting) > 0; {
		if err := nodes.Idle(ctx, 10*nodes.Glance); err != nil {
			t.Fatalf("waiting for the transfers %v to meet the condition: %v\n%s", waiting, err, c.Tails())
		}
		waiting = slices.DeleteFunc(waiting, func(id string) bool {
			shown, err := c.Nodes()[0].Get(ctx, id)
			return err == nil && met(shown)
		})
	}
}
