//go:build integration || race

package node

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/actors"
	"godwit/client"
	"godwit/node/config"
	"godwit/node/nodetest"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer/errcode"
)

// twoNodes is a cluster whose second node fails. The client calls only the first.
type twoNodes struct {
	*nodetest.Simulation[*stoppable]
	api *client.Client
}

func withTwoNodes(t *testing.T, test func(twoNodes)) {
	nodetest.Simulate(t, newStoppable, func(s *nodetest.Simulation[*stoppable]) {
		s.StartNodes(2, shortRetention)
		test(twoNodes{s, s.Client(s.Nodes[nodetest.IP1].Addr())})
	})
}

func shortRetention(cfg *config.Config) { cfg.Retention = 20 * time.Minute }

// wantSecond checks how the second node is listed.
func (s twoNodes) wantSecond(want string) {
	s.Helper()
	list, err := s.api.AllNodes(s.Context())
	s.Check(err)
	var got []string
	for _, n := range list.GetNodes()[1:] {
		got = append(got, fmt.Sprint("member ", n.GetState(), " ", n.GetEpoch()))
	}
	for _, n := range list.GetDeadNodes() {
		got = append(got, fmt.Sprint("former ", n.GetState(), " ", n.GetEpoch()))
	}
	if strings.Join(got, ", ") != want {
		s.Errorf("the second node is listed as %q, want %q", got, want)
	}
}

func (s twoNodes) wantRefusal(name string, want errcode.Code) {
	s.Helper()
	if err := s.api.DeleteNode(s.Context(), name); client.CodeOf(err) != string(want) {
		s.Errorf("DeleteNode(%s) = %v, want %s", name, err, want)
	}
}

func TestDeadNodeIsListedUntilRetentionEnds(t *testing.T) {
	withTwoNodes(t, func(s twoNodes) {
		s.Kills[nodetest.IP2]()
		time.Sleep(time.Minute)
		s.wantSecond("member DEAD 1")
		time.Sleep(11 * time.Minute)
		s.wantSecond("former DEAD 1")
		s.Kills[nodetest.IP1]()
		s.Start(nodetest.IP1, shortRetention)
		s.wantSecond("former DEAD 1")
		time.Sleep(9 * time.Minute)
		s.wantSecond("")
	})
}

// No node revokes the lease of a node without shards.
func TestDeadNodeWithoutShards(t *testing.T) {
	withTwoNodes(t, func(s twoNodes) {
		drained, err := s.api.Drain(s.Context(), nodetest.IP2)
		s.Check(err)
		if !drained.GetDrained() {
			s.Errorf("the drain returned %v, want a drained node", drained)
		}
		s.Kills[nodetest.IP2]()
		time.Sleep(12 * time.Minute)
		s.wantSecond("former DEAD 1")
		s.Check(s.api.DeleteNode(s.Context(), nodetest.IP2))
		s.wantSecond("")
	})
}

func TestStoppedNodeIsNotDead(t *testing.T) {
	withTwoNodes(t, func(s twoNodes) {
		s.Nodes[nodetest.IP2].cancel()
		s.Check(<-s.Nodes[nodetest.IP2].ended)
		time.Sleep(time.Second)
		s.wantSecond("")
		s.Check(s.api.DeleteNode(s.Context(), nodetest.IP2))
	})
}

func TestUnchangedLeasesAreReadOnce(t *testing.T) {
	withTwoNodes(t, func(s twoNodes) {
		const stopped = 50
		for i := range stopped {
			name := fmt.Sprint("stopped", i)
			body, err := proto.Marshal(&recordpb.Lease{Node: name, Incarnation: name, RemoteAddr: name + ":7481", Released: true})
			s.Check(err)
			_, err = s.Nodes[nodetest.IP1].records.Create(s.Context(), actors.LeasePrefix+name, body)
			s.Check(err)
		}
		for _, wantAll := range []bool{true, false} {
			before := s.Store.Calls("GetObject")
			s.wantSecond("member ALIVE 1")
			if reads := s.Store.Calls("GetObject") - before; (reads >= stopped) != wantAll {
				s.Errorf("the list took %d reads; want a read of each lease: %t", reads, wantAll)
			}
		}
	})
}

func TestRemovedNodeStaysFenced(t *testing.T) {
	withTwoNodes(t, func(s twoNodes) {
		s.wantRefusal(nodetest.IP1, errcode.State)
		s.wantRefusal(nodetest.IP2, errcode.State)
		s.wantRefusal("unknown", errcode.NodeNotFound)
		s.Kills[nodetest.IP2]()
		time.Sleep(time.Minute)
		s.Check(s.api.DeleteNode(s.Context(), nodetest.IP2))
		s.wantSecond("")
		lease, _, err := actors.StoredLease(s.Context(), s.Nodes[nodetest.IP1].records, nodetest.IP2)
		s.Check(err)
		if !lease.GetReleased() || lease.GetRevokedBy() == "" {
			s.Errorf("the lease is %v, want it revoked", lease)
		}
		s.Start(nodetest.IP2)
		time.Sleep(15 * time.Second)
		s.wantSecond("member ALIVE 2")
		s.Kills[nodetest.IP2]()
		time.Sleep(time.Minute)
		s.wantSecond("member DEAD 2")
	})
}

func TestNodeBehindPartitionIsNotRemoved(t *testing.T) {
	withTwoNodes(t, func(s twoNodes) {
		s.Network.Cut(nodetest.IP1, nodetest.IP2)
		s.Network.Cut(nodetest.IP2, nodetest.IP1)
		time.Sleep(time.Minute)
		s.wantSecond("member DEAD 1")
		s.wantRefusal(nodetest.IP2, errcode.State)
	})
}

func TestRemovedNodeThatWasPausedGetsNewEpoch(t *testing.T) {
	withTwoNodes(t, func(s twoNodes) {
		s.Network.Pause(nodetest.IP2)
		time.Sleep(time.Minute)
		s.Check(s.api.DeleteNode(s.Context(), nodetest.IP2))
		s.wantSecond("")
		s.Network.Resume(nodetest.IP2)
		time.Sleep(2 * time.Minute)
		s.wantSecond("member ALIVE 2")
	})
}
