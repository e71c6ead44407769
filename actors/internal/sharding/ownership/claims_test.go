package ownership

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage/storagetest"
)

// TestClaims checks records that other nodes have written.
func TestClaims(t *testing.T) {
	records := storagetest.NewMemory()
	for _, lease := range []*recordpb.Lease{
		{Node: "left", Incarnation: "1", Released: true},
		{Node: "command", Incarnation: "1"},
		{Node: "killed", Incarnation: "1"},
		{Node: "server", Incarnation: "1", UsesOwners: true},
	} {
		body, err := proto.Marshal(lease)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := records.Create(t.Context(), "nodes/"+lease.GetNode(), body); err != nil {
			t.Fatal(err)
		}
	}
	member := Owner{Node: "member", Incarnation: "1"}
	for name, tc := range map[string]struct {
		writer *recordpb.Owner
		alone  bool
		taken  bool
	}{
		"this node, earlier":          {&recordpb.Owner{Node: "here", Incarnation: "0"}, false, true},
		"released":                    {&recordpb.Owner{Node: "command", Incarnation: "1", Released: true}, false, true},
		"a member of the cluster":     {&recordpb.Owner{Node: "member", Incarnation: "1"}, false, true},
		"a node that has left":        {&recordpb.Owner{Node: "left", Incarnation: "1"}, false, true},
		"a node that uses the table":  {&recordpb.Owner{Node: "server", Incarnation: "1"}, false, true},
		"the same, to one without it": {&recordpb.Owner{Node: "server", Incarnation: "1"}, true, false},
		"a command that may run":      {&recordpb.Owner{Node: "command", Incarnation: "1"}, false, false},
		"a command that has exited":   {&recordpb.Owner{Node: "killed", Incarnation: "1"}, false, true},
	} {
		t.Run(name, func(t *testing.T) {
			claims := Claims{
				Node: "here", Alone: tc.alone, Nodes: &Nodes{Records: records},
				Serves: func(o Owner) bool { return o == member },
				Exited: func(node, _ string) bool { return node == "killed" },
			}
			other := claims.OtherOwner(t.Context(), &recordpb.Envelope{Owner: tc.writer})
			if taken := other == Nobody; taken != tc.taken {
				t.Errorf("still that of %v", other)
			}
		})
	}
}

func TestRecordsOfOneWriterShareARead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		faults := storagetest.NewFaults(t, func(storagetest.Call) storagetest.Fault { return storagetest.Fault{Delay: time.Millisecond} })
		claims := Claims{Node: "here", Alone: true, Nodes: &Nodes{Records: faults.Records(storagetest.NewMemory())}}
		var all sync.WaitGroup
		for range 20 {
			all.Go(func() { claims.MayTake(t.Context(), Owner{Node: "there", Incarnation: "1"}) })
		}
		all.Wait()
		if calls := faults.Calls(); len(calls) != 1 {
			t.Errorf("the requests are %v", calls)
		}
	})
}
