package check

import (
	"time"

	"godwit/chaos/history"
)

// overlap is how long an origin may serve two members of a serialized group concurrently. An origin
// notices a closed connection only when it writes.
const overlap = time.Second

// oneByOne checks guarantee S10: the members of a serialized transfer group run one at a time. The check applies only
// while kills are the only faults, because a frozen or partitioned node keeps its connections open.
func oneByOne(v *view) Result {
	var r Result
	judged := 0
	var last *history.Event // the response that finishes last
	for _, e := range v.Serves {
		if a := v.accepted[e.Serve.ID]; a == nil || a.Group == "" || a.Group != v.Run.Serialized {
			continue
		}
		judged++
		if last != nil && last.Serve.ID != e.Serve.ID && min(last.End, e.End)-e.At > overlap && !v.disturbed(last.At, e.End) {
			r.violate(e.At, e.Serve.ID, "it was fetched while %s was, for %.1f s", last.Serve.ID, (min(last.End, e.End) - e.At).Seconds())
		}
		if last == nil || e.End > last.End {
			last = e
		}
	}
	return r.of(judged, "answers of origins")
}

// disturbed reports whether a fault other than a process kill occurred between from and to. After
// such a fault, an origin may still be sending on an abandoned connection.
func (v *view) disturbed(from, to time.Duration) bool {
	for _, f := range v.Faults {
		killed := f.Fault.Is(history.FaultKill) && !f.Fault.Is(history.FaultMachine)
		if !killed && f.At < to && f.End > from {
			return true
		}
	}
	return false
}

// oneEffect checks guarantee S5: a receiver that deduplicates by webhook ID executes a group's task once.
func oneEffect(v *view) Result {
	var r Result
	judged := 0
	ids := map[string]string{}
	for _, e := range v.Deliveries {
		d := e.Delivery
		if d.Run != 0 {
			continue // see S15
		}
		judged++
		if d.Wrong != "" {
			r.violate(e.At, d.Group, "attempt %d: %s", d.Attempt, d.Wrong)
		}
		if id := ids[d.Group]; id != "" && id != d.Webhook {
			r.violate(e.At, d.Group, "attempt %d has the id %s, another had %s", d.Attempt, d.Webhook, id)
		}
		ids[d.Group] = d.Webhook
		for id, status := range d.Members {
			if status == "IDLE" || (!terminal(status) && !v.undone(id, "FAILED")) {
				r.violate(e.At, d.Group, "it was told that %s is %s", id, status)
			}
		}
	}
	return r.of(judged, "deliveries")
}

// delivered checks guarantee L3: every task is either delivered or reported as failed.
func delivered(v *view) Result {
	taken := map[string]bool{}
	for _, e := range v.Deliveries {
		taken[e.Delivery.Group] = taken[e.Delivery.Group] || e.Delivery.Reply != "refused"
	}
	last := v.lastGroups()
	var r Result
	for id, e := range last {
		switch g := e.Group; {
		case !g.Final:
			r.violate(e.At, id, "it is %s at the end", g.Status)
		case (g.RetryRejected || g.Expired) && v.hasCanceledMember(g): // the policy cannot be met, so no task is expected
		case g.RetryRejected:
			r.violate(e.At, id, "its retry was rejected although no member was canceled")
		case g.Expired:
			if !taken[id] {
				r.violate(e.At, id, "it expired before its task was delivered")
			}
		case g.TaskStatus != "SUCCEEDED" && g.TaskStatus != "DEAD_LETTER":
			r.violate(e.At, id, "its task is %q at the end, after %d attempts", g.TaskStatus, g.Attempts)
		case g.TaskStatus == "SUCCEEDED" && !taken[id]:
			r.violate(e.At, id, "its task has succeeded, and its receiver has taken nothing")
		}
	}
	return r.of(len(last), "completion groups")
}

// terminalStays checks guarantee S6: a completed or canceled transfer never changes state. It examines API responses
// and destinations; S3 covers the stored records.
func terminalStays(v *view) Result {
	var r Result
	over := map[string]*history.Event{} // first completed or canceled observation
	for _, e := range v.Transfers {
		t := e.Transfer
		switch known := over[t.ID]; {
		case known == nil && (t.Status == "COMPLETED" || t.Status == "CANCELED"):
			over[t.ID] = e
		case known != nil && t.Final && known.Transfer.Status != t.Status:
			// The status changed after the transfer had finished. This counts only in the final observation, because a
			// node that was paused may briefly report a stale state.
			r.violate(e.At, t.ID, "it is %s at the end, it was %s at %.3f s", t.Status, known.Transfer.Status, known.At.Seconds())
		}
	}
	fetched := map[string]bool{} // an upload may have arrived before it was canceled
	for _, e := range v.Serves {
		fetched[e.Serve.ID] = true
	}
	for _, e := range v.Looks {
		if known := over[e.Look.ID]; known != nil && known.Transfer.Status == "CANCELED" && fetched[e.Look.ID] && e.Look.Final && e.Look.There && !v.undone(e.Look.ID, "COMPLETING") {
			r.violate(e.At, e.Look.ID, "it was canceled at %.3f s, and its result is there", known.At.Seconds())
		}
	}
	return r.of(len(over), "transfers that were completed or canceled")
}
