package lists

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/actors/actorstest"
	"godwit/actors/internal/base/message"
	"godwit/actors/internal/sharding/index"
	"godwit/actors/internal/sharding/router"
	"godwit/actors/record"
	"godwit/actors/shardactor"
	"godwit/cluster/placement"
	clusterpb "godwit/protos/godwit/cluster/v1"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage/storagetest"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// cluster consists of this node, which owns the lower half of the shards, and another node that
// owns the rest and may not respond.
type cluster struct {
	here, there index.ShardSet
	silent      bool
	// atFirst holds the shards that the other node owns when it sends the first page of members.
	atFirst index.ShardSet
}

func newCluster(half int) *cluster {
	c := &cluster{here: index.NewShardSet(), there: index.NewShardSet()}
	for n := range record.Shards {
		if n < half {
			c.here.Add(n)
		} else {
			c.there.Add(n)
		}
	}
	c.atFirst = slices.Clone(c.there)
	return c
}

func (c *cluster) lists(records *record.Store) *Lister {
	return New(Config{Registry: c, Cluster: c, Records: records, Timeout: 10 * time.Second})
}

func (*cluster) Topology() *placement.Topology {
	return &placement.Topology{Members: []placement.Member{{Name: "other"}}}
}

func (*cluster) ExplainOutage(err *errcode.Error) *errcode.Error { return err }

func (*cluster) IsTemporary(err *errcode.Error) bool { return errors.Is(err, record.ErrNotHere) }

func (c *cluster) Ask(_ context.Context, request any) (any, error) {
	if _, members := request.(*shardactor.Members); members {
		return &shardactor.FoundMembers{Members: []message.Member{{ID: "here"}}, Shards: c.here}, nil
	}
	return &shardactor.Listed{Shards: c.here}, nil
}

func (c *cluster) Call(_ context.Context, _ placement.Member, kind string, req, res proto.Message) error {
	switch {
	case c.silent:
		return errors.New("no answer")
	case kind == router.KindMembers && req.(*clusterpb.CensusCall).GetAfter() == "":
		proto.Merge(res, &clusterpb.CensusResult{Members: []*clusterpb.Member{{Id: "first"}}, Shards: c.atFirst, Next: "first"})
	case kind == router.KindMembers:
		proto.Merge(res, &clusterpb.CensusResult{Members: []*clusterpb.Member{{Id: "there"}}, Shards: c.there})
	default:
		proto.Merge(res, &clusterpb.ListResult{Shards: c.there})
	}
	return nil
}

// TestMembersAreAllOrNone lists the members of a group while another node may not answer.
func TestMembersAreAllOrNone(t *testing.T) {
	c := newCluster(100)
	of := record.Address{Kind: record.KindGroup, ID: "q"}
	members, err := c.lists(actorstest.Records()).Members(t.Context(), of)
	if err != nil || len(members) != 3 {
		t.Errorf("Members of group q = %v, %v; want 3 members, nil", members, err)
	}
	for _, shards := range []index.ShardSet{c.atFirst, c.there} {
		shards[len(shards)-1] ^= 1
		if members, err = c.lists(actorstest.Records()).Members(t.Context(), of); err == nil {
			t.Errorf("%v, although one page lacks a shard", members)
		}
		shards[len(shards)-1] ^= 1
	}
	c.silent = true
	if members, err = c.lists(actorstest.Records()).Members(t.Context(), of); err == nil || members != nil {
		t.Errorf("only %v, and no error", members)
	}
}

// all reads all pages of a list.
func all(t *testing.T, l *Lister, q index.Query) (ids []string) {
	t.Helper()
	for {
		page, err := l.List(t.Context(), q)
		if err != nil {
			t.Fatal(err)
		}
		for _, view := range page.Transfers {
			ids = append(ids, view.State.Spec.ID)
		}
		if page.Next == nil {
			return ids
		}
		q.After = *page.Next
	}
}

// TestListFromRecords lists the transfers of an unresponsive node from a slow store, reading
// several records concurrently. One record is invalid.
func TestListFromRecords(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		records := actorstest.Records()
		want := []string{"damaged"}
		for i := range 150 {
			state := actorstest.Transfer(request.Spec{ID: fmt.Sprintf("t%03d", i*37%150)}, transfer.PhaseIdle)
			want = append(want, state.Spec.ID)
			actorstest.Write(records, &state, &recordpb.Owner{Node: "lost", Incarnation: "1"})
			<-time.After(time.Millisecond)
		}
		if _, err := records.Records.Create(t.Context(), record.TransferKey("damaged"), []byte("?")); err != nil {
			t.Fatal(err)
		}
		var mu sync.Mutex
		atOnce := map[time.Time]int{}
		most := 0
		records.Records = storagetest.NewFaults(t, func(storagetest.Call) storagetest.Fault {
			mu.Lock()
			defer mu.Unlock()
			atOnce[time.Now()]++
			most = max(most, atOnce[time.Now()])
			return storagetest.Fault{Delay: 50 * time.Millisecond}
		}).Records(records.Records)
		c := newCluster(0)
		c.silent = true
		if got := all(t, c.lists(records), index.Query{Limit: 100}); !slices.Equal(got, want) {
			t.Errorf("listed %v, want %v", got, want)
		}
		if got := all(t, c.lists(records), index.Query{Limit: 1, Statuses: []string{"FAILED"}}); !slices.Equal(got, want[:1]) {
			t.Errorf("failed: %v, want %v", got, want[:1])
		}
		if most > 32 {
			t.Errorf("%d reads at a time", most)
		}
	})
}

// TestListWithoutStore: a list fails in time if the records cannot be read either.
func TestListWithoutStore(t *testing.T) {
	for _, op := range []storagetest.Op{storagetest.OpList, storagetest.OpGet} {
		t.Run(string(op), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				records := actorstest.Records()
				state := actorstest.Transfer(request.Spec{ID: "a"}, transfer.PhaseIdle)
				actorstest.Write(records, &state, &recordpb.Owner{Node: "lost", Incarnation: "1"})
				records.Records = storagetest.NewFaults(t, func(call storagetest.Call) storagetest.Fault {
					if call.Op == op {
						return storagetest.Refused()
					}
					return storagetest.Fault{}
				}).Records(records.Records)
				c := newCluster(0)
				began := time.Now()
				c.silent = true
				_, err := c.lists(records).List(t.Context(), index.Query{Limit: 1})
				if !errors.Is(err, &errcode.Error{Code: errcode.StoreUnavailable}) {
					t.Errorf("List while the store refuses %s: %v, want %s", op, err, errcode.StoreUnavailable)
				}
				if took := time.Since(began); took > 12*time.Second {
					t.Errorf("it took %v", took)
				}
			})
		})
	}
}
