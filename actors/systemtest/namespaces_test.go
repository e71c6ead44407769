package systemtest

import (
	"slices"
	"testing"
	"time"

	"godwit/actors"
	"godwit/internal/caller"
	"godwit/transfer/group"
	"godwit/transfer/namespace"
)

func TestListsOfAClusterStayInTheirNamespace(t *testing.T) {
	t.Parallel()
	inShared(t, 3, 32, 12*time.Second, func(c *sharedCluster) {
		transfers := map[string][]string{"b": nil}
		groups := map[string][]string{}
		for _, ns := range []string{namespace.Default, "a"} {
			for _, node := range []string{"n1", "n2", "n3"} {
				transfers[ns] = append(transfers[ns], c.submit(ns, node, 2)...)
				groups[ns] = append(groups[ns], namespace.Qualify(ns, node))
				c.Group(group.Spec{Name: namespace.Qualify(ns, node)})
			}
			slices.Sort(transfers[ns])
		}
		Settle(8 * time.Second)
		all := slices.Concat(transfers["a"], transfers[namespace.Default])
		wantTransfers := func() {
			if got := c.pages(actors.Query{Namespace: namespace.All, Order: actors.ByID, Limit: 4}); !slices.Equal(got, all) {
				c.Errorf("all namespaces have %q, want %q", got, all)
			}
			for ns, want := range transfers {
				if got := c.pages(actors.Query{Namespace: ns, Order: actors.ByID, Limit: 4}); !slices.Equal(got, want) {
					c.Errorf("%s lists %q, want %q", ns, got, want)
				}
			}
		}
		wantTransfers()
		for ns, want := range transfers {
			ctx := caller.WithNamespace(c.Context(), ns)
			if s, err := c.Any(0).Summary(ctx); err != nil || s.Transfers["RUNNING"] != len(want) || (s.Received > 0) != (len(want) > 0) {
				c.Errorf("the summary of %s is %+v, %v", ns, s, err)
			}
			page, _, err := c.Any(1).Groups(ctx, "", 3)
			if err != nil || !slices.EqualFunc(page, groups[ns], func(g actors.Group, name string) bool { return g.State.Spec.Name == name }) {
				c.Errorf("the groups of %s are %+v, %v", ns, page, err)
			}
		}
		if page, _, err := c.Any(1).Groups(caller.WithNamespace(c.Context(), namespace.All), "", 10); err != nil || len(page) != 6 {
			c.Errorf("the groups of all namespaces are %+v, %v", page, err)
		}
		c.crashUnnoticed("n3", false) // its transfers are listed from their records
		wantTransfers()
	})
}
