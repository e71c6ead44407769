package check

import (
	"slices"
	"time"

	"godwit/chaos/history"
)

// mountTime is how long the harness may take to mount or unmount a share.
const mountTime = 2 * time.Second

// onlyInTheShare checks guarantee S23: a node never completes a download to a shared folder that it has not mounted.
// With real processes, S2 would also detect the missing file, but a simulated node always writes to the real folder.
func onlyInTheShare(v *view) Result {
	var r Result
	faults := 0
	for _, f := range v.Faults {
		if f.Fault.Kind != history.FaultNoShare {
			continue
		}
		faults++
		for _, e := range v.executedPuts("shards/") {
			a := v.accepted[idOf(e.Store.Key)]
			if a == nil || !a.ToFile || e.Store.Phase != "COMPLETED" || !slices.Contains(f.Fault.Nodes, e.Node) {
				continue
			}
			isEarlier := func(w *history.Event) bool { return w.Store.Phase == "COMPLETED" && w.End < e.End }
			if a.requested > f.At+mountTime && e.At < f.End-mountTime && !slices.ContainsFunc(v.written[e.Store.Key], isEarlier) {
				r.violate(e.At, a.ID, "%s completed it %.0f s after it had lost the share", e.Node, (e.At - f.At).Seconds())
			}
		}
	}
	return r.of(faults, "lost shares")
}
