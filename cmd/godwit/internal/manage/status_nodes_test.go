package manage

import (
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
)

func TestClusterStatus(t *testing.T) {
	now := time.Unix(1e9, 0)
	node := func(name string, state pb.Node_State, shards int32, impairment string) *pb.Node {
		return &pb.Node{Name: name, State: state, Shards: shards, Impairment: &impairment, StateTime: timestamppb.New(now.Add(-time.Minute))}
	}
	healthy := node("n1", pb.Node_ALIVE, 500, "")
	for _, c := range []struct {
		other        *pb.Node
		nodes, store string
		row          string
		outage       bool
	}{
		{node("n2", pb.Node_ALIVE, 524, ""), "2 alive", "reachable", "", false},
		{node("n2", pb.Node_DRAINING, 0, ""), "1 alive, 1 drained (n2)", "reachable", "", false},
		{node("n2", pb.Node_DRAINING, 1, ""), "1 alive, 1 draining (n2)", "reachable", "", false},
		{node("n2", pb.Node_DEAD, 0, ""), "1 alive, 1 dead (n2)", "reachable", "dead 1m", false},
		{node("n2", pb.Node_ALIVE, 9, "shortage"), "1 alive, 1 impaired (n2)", "reachable", "impaired 1m", false},
		{node("n2", pb.Node_ALIVE, 0, noStore), "1 alive, 1 impaired (n2)", "unreachable from n2", "impaired 1m", false},
		{node("n2", pb.Node_ALIVE, 9, noStore), "1 alive, 1 impaired (n2)", "unreachable from n2", "impaired 1m", true},
	} {
		cluster := clusterStatus{healthy, c.other}
		var out strings.Builder
		cluster.print(&out)
		if want := "Nodes:       " + c.nodes + "\nState store: " + c.store + "\n"; out.String() != want || cluster.inOutage() != c.outage {
			t.Errorf("%v: got %q, outage %v; want %q, %v", c.other, out.String(), cluster.inOutage(), want, c.outage)
		}
		rows := cluster.rows(&cli.App{}, now)
		if (len(rows) == 0) != (c.row == "") || (len(rows) > 0 && !strings.HasPrefix(rows[0].GetDescription(), c.row)) {
			t.Errorf("%v: got the rows %v, want %q", c.other, rows, c.row)
		}
	}
}
