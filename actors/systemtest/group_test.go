package systemtest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/actors"
	"godwit/internal/speedtest"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/group"
	"godwit/transfer/request"
)

func (c *Cluster) getGroup(name string) actors.Group {
	c.Helper()
	got, err := c.Any(1).Group(c.Context(), name)
	if err != nil {
		c.Fatalf("group %s: %v", name, err)
	}
	return got
}

// queueUp creates members a moment apart, so that their order is certain.
func (c *Cluster) queueUp(n int, change ...func(*request.Spec)) []string {
	c.Helper()
	var ids []string
	for i := range n {
		id := fmt.Sprintf("t%03d", i)
		c.Create(c.Any(i), c.Spec(id, change...), true)
		ids = append(ids, id)
		Pass(time.Millisecond)
	}
	return ids
}

// ends returns the transfers in the order in which they ended.
func (c *Cluster) ends(ids []string) []string {
	c.Helper()
	at := map[string]time.Time{}
	for i, id := range ids {
		at[id] = c.Completed(c.Any(i), id).State.Finished
	}
	out := slices.Clone(ids)
	slices.SortFunc(out, func(a, b string) int { return at[a].Compare(at[b]) })
	return out
}

// checkMaxActive checks how many requests were open at the same time.
func (c *Cluster) checkMaxActive(want int) {
	c.Helper()
	if _, most := c.Source.Active(); most > want {
		c.Errorf("%d at a time, want at most %d", most, want)
	}
}

func TestGroupSerialized(t *testing.T) {
	t.Parallel()
	InCluster(t, 2, 3, func(c *Cluster) {
		c.Slow()
		c.Group(group.Spec{Name: "q", Behavior: group.Serialized})
		ids := c.queueUp(6, OfGroup("q"))
		Settle(time.Second)
		if got := c.getGroup("q"); got.Total != 6 || got.Running != 1 || got.Queued != 5 || !slices.Equal(got.Order, ids) {
			c.Errorf("the serialized group is %+v, want 6 members, 1 running and 5 queued, in the order %v", got, ids)
		}
		if got := c.ends(ids); !slices.Equal(got, ids) {
			c.Errorf("ended in the order %v", got)
		}
		c.checkMaxActive(1)
		Settle(time.Minute)
		if got := c.getGroup("q"); got.Total != 0 {
			c.Errorf("a minute after all transfers have ended the group is %+v, want no members", got)
		}
		if err := c.Any(0).DeleteGroup(c.Context(), "q"); err != nil {
			c.Fatal(err)
		}
		if _, err := c.Any(1).Group(c.Context(), "q"); CodeOf(err) != errcode.GroupNotFound {
			c.Errorf("Group after DeleteGroup: %v, want %s", err, errcode.GroupNotFound)
		}
	})
}

func TestGroupLimit(t *testing.T) {
	t.Parallel()
	InCluster(t, 3, 3, func(c *Cluster) {
		c.Slow()
		c.Group(group.Spec{Name: "q", Limit: 2})
		ids := c.queueUp(7, OfGroup("q"))
		Settle(time.Second)
		if got := c.Running(ids); !slices.Equal(got, ids[:2]) {
			c.Errorf("%v run", got)
		}
		if _, why, err := c.Any(0).Explain(c.Context(), ids[4]); err != nil || len(why) == 0 || !strings.Contains(why[0], "queued in transfer group q") {
			c.Errorf("explained by %q, %v", why, err)
		}
		if err := c.Any(0).DeleteGroup(c.Context(), "q"); CodeOf(err) != errcode.State {
			c.Errorf("deleted with members: %v", err)
		}
		c.ends(ids)
		c.checkMaxActive(2)
	})
}

// TestGroupUpsert creates a transfer in a group that does not exist yet.
func TestGroupUpsert(t *testing.T) {
	t.Parallel()
	InCluster(t, 1, 3, func(c *Cluster) {
		ids := c.queueUp(3, OfGroup("new"))
		c.ends(ids)
		page, more, err := c.Any(1).Groups(c.Context(), "", 10)
		if err != nil || more || len(page) != 1 || page[0].State.Spec.Name != "new" || page[0].State.Spec.Behavior != group.Parallel {
			c.Errorf(`Groups = %+v, %v, %v; want only the parallel group "new", false, nil`, page, more, err)
		}
	})
}

func TestGroupPriorities(t *testing.T) {
	t.Parallel()
	InCluster(t, 2, 3, func(c *Cluster) {
		c.Slow()
		c.Group(group.Spec{Name: "q", Behavior: group.Serialized})
		of := func(p request.Priority) func(*request.Spec) {
			return func(s *request.Spec) { s.Priority = p }
		}
		first := c.queueUp(1, OfGroup("q"))
		Settle(500 * time.Millisecond)
		for _, m := range []struct {
			id       string
			priority request.Priority
		}{{"low", request.PriorityLow}, {"default", request.PriorityDefault}, {"high", request.PriorityHigh}} {
			c.Create(c.Any(0), c.Spec(m.id, OfGroup("q"), of(m.priority)), true)
		}
		want := []string{first[0], "high", "default", "low"}
		if got := c.ends(want); !slices.Equal(got, want) {
			c.Errorf("ended in the order %v", got)
		}
	})
}

func TestGroupPausedHeadDoesNotBlock(t *testing.T) {
	t.Parallel()
	for _, strict := range []bool{false, true} {
		t.Run(fmt.Sprint("strict ", strict), func(t *testing.T) {
			InCluster(t, 4, 3, func(c *Cluster) {
				c.Slow()
				c.Group(group.Spec{Name: "q", Behavior: group.Serialized, StrictOrder: strict})
				ids := c.queueUp(3, OfGroup("q"))
				Settle(1500 * time.Millisecond)
				if _, err := c.Any(0).Command(c.Context(), ids[0], transfer.Pause{}, ""); err != nil {
					c.Fatal(err)
				}
				Settle(2 * time.Second)
				want := ids[1:2]
				if strict {
					want = nil
				}
				if got := c.Running(ids); !slices.Equal(got, want) {
					c.Errorf("%v run, want %v", got, want)
				}
				if _, err := c.Any(0).Command(c.Context(), ids[0], transfer.Resume{}, ""); err != nil {
					c.Fatal(err)
				}
				c.ends(ids)
				c.checkMaxActive(1)
			})
		})
	}
}

// TestGroupPlayFromHere makes a transfer in the middle the current one.
func TestGroupPlayFromHere(t *testing.T) {
	t.Parallel()
	InCluster(t, 4, 3, func(c *Cluster) {
		c.Slow()
		c.Group(group.Spec{Name: "q", Behavior: group.Serialized})
		ids := c.queueUp(5, OfGroup("q"))
		Settle(1500 * time.Millisecond)
		c.Change("q", group.Change{Move: &group.Move{ID: ids[2], Where: group.PlayFromHere}})
		Settle(2 * time.Second)
		if got := c.Running(ids); !slices.Equal(got, ids[2:3]) {
			c.Errorf("%v run", got)
		}
		want := append(slices.Clone(ids[2:]), ids[:2]...)
		if got := c.getGroup("q").Order; !slices.Equal(got, want) {
			c.Errorf("order %v", got)
		}
		if got := c.ends(ids); !slices.Equal(got, want) {
			c.Errorf("ended in the order %v", got)
		}
		c.checkMaxActive(1)
	})
}

// TestGroupMoveOfStrangers moves transfers that are not members.
func TestGroupMoveOfStrangers(t *testing.T) {
	t.Parallel()
	InCluster(t, 2, 2, func(c *Cluster) {
		c.Group(group.Spec{Name: "q", Behavior: group.Serialized})
		c.Create(c.Any(0), c.Spec("outside"), false)
		for _, members := range []string{"none", "some", "ended"} {
			if members == "some" {
				c.Create(c.Any(0), c.Spec("t", OfGroup("q")), true)
			}
			began := time.Now()
			_, err := c.Any(1).ChangeGroup(c.Context(), "q", group.Change{Move: &group.Move{ID: "outside", Where: group.First}}, "")
			if took := time.Since(began); CodeOf(err) != errcode.NotFound || took > time.Second {
				c.Errorf("with %s members: %v after %v", members, err, took)
			}
			if members == "some" {
				c.Completed(c.Any(0), "t")
				Settle(time.Minute)
			}
		}
	})
}

// explains checks why a transfer does not run.
func (c *Cluster) explains(id, want string) {
	c.Helper()
	_, reasons, err := c.Any(1).Explain(c.Context(), id)
	if err != nil || !strings.Contains(strings.Join(reasons, "\n"), want) {
		c.Errorf("%s is explained by %q, %v, want %q", id, reasons, err, want)
	}
}

func TestGroupPaused(t *testing.T) {
	t.Parallel()
	InCluster(t, 4, 3, func(c *Cluster) {
		c.Slow()
		c.Group(group.Spec{Name: "q", Limit: 2})
		ids := c.queueUp(4, OfGroup("q"))
		Settle(1500 * time.Millisecond)
		yes := true
		no := false
		c.explains(ids[3], "limit: 2 at a time")
		c.Change("q", group.Change{Paused: &yes})
		Settle(2 * time.Second)
		c.explains(ids[3], "is paused")
		if got := c.Running(ids); len(got) > 0 || !c.getGroup("q").State.Paused {
			c.Errorf("%v run although the group is paused", got)
		}
		before := c.Meter.Count("received")
		Settle(time.Minute)
		if got := c.Meter.Count("received"); got != before {
			c.Errorf("%d bytes came while the group was paused", got-before)
		}
		c.Change("q", group.Change{Paused: &no})
		c.ends(ids)
		c.checkMaxActive(2)
	})
}

// TestGroupOwnerKilled kills nodes while a serialized group runs. The group must keep its order and
// its limit on running members.
func TestGroupOwnerKilled(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	for _, proof := range []bool{true, false} {
		t.Run(fmt.Sprint("proof ", proof), func(t *testing.T) {
			InCluster(t, 3, 4, func(c *Cluster) {
				c.Slow()
				c.Group(group.Spec{Name: "q", Behavior: group.Serialized})
				ids := c.queueUp(12, OfGroup("q"))
				for i := range 3 {
					Settle(4 * time.Second)
					c.Kill(fmt.Sprintf("n%d", i+1), proof)
					c.Start(fmt.Sprintf("m%d", i+1))
				}
				if got := c.ends(ids); !slices.Equal(got, ids) {
					c.Errorf("ended in the order %v", got)
				}
				c.checkMaxActive(1)
			})
		})
	}
}

// TestGroupManyMembers runs a group with many members, which are spread over all nodes.
func TestGroupManyMembers(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	InCluster(t, 1, 3, func(c *Cluster) {
		c.Group(group.Spec{Name: "q", Limit: 4})
		ids := c.queueUp(speedtest.Size(300, 50), OfGroup("q"))
		for i, id := range ids {
			c.Completed(c.Any(i), id)
		}
		c.checkMaxActive(4)
	})
}

// TestGroupLeft moves a transfer that waits for its turn to another group, and to
// none.
func TestGroupLeft(t *testing.T) {
	t.Parallel()
	InCluster(t, 9, 3, func(c *Cluster) {
		c.Slow()
		c.Group(group.Spec{Name: "q", Behavior: group.Serialized})
		c.Group(group.Spec{Name: "p", Behavior: group.Serialized})
		ids := c.queueUp(4, OfGroup("q"))
		Settle(1500 * time.Millisecond)
		none := ""
		other := "p"
		c.Command(c.Any(0), ids[2], transfer.Update{Group: &none})
		c.Command(c.Any(1), ids[3], transfer.Update{Group: &other})
		Settle(2 * time.Second)
		if got := c.Running(ids); !slices.Equal(got, []string{ids[0], ids[2], ids[3]}) {
			c.Errorf("%v run", got)
		}
		// The one that runs leaves, and gives its turn to the next.
		c.Command(c.Any(2), ids[0], transfer.Update{Group: &none})
		Settle(time.Second)
		if got := c.Running(ids); !slices.Equal(got, ids) {
			c.Errorf("%v run", got)
		}
		for i, id := range ids {
			c.Completed(c.Any(i), id)
		}
	})
}
