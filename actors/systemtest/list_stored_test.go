package systemtest

import (
	"slices"
	"time"

	"godwit/actors"
	"godwit/actors/record"
)

// listed reads a list page by page, and checks that it has the wanted transfers in order. No page
// may take much longer than the timeout for another node's response.
func (c *Cluster) listed(sys *actors.System, want []string, q actors.Query) map[string]*record.View {
	c.Helper()
	var got []string
	out := map[string]*record.View{}
	for {
		began := time.Now()
		page, err := sys.List(c.Context(), q)
		if took := time.Since(began); err != nil || took > 4*time.Second {
			c.Fatalf("a page after %d transfers took %v: %v", len(got), took, err)
		}
		for _, view := range page.Transfers {
			got = append(got, view.State.Spec.ID)
			out[view.State.Spec.ID] = view
		}
		if page.Next == nil {
			break
		}
		q.After = *page.Next
	}
	if !slices.Equal(got, want) {
		c.Errorf("listed %v, want %v", got, want)
	}
	return out
}
