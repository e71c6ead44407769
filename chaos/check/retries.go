package check

import (
	"slices"

	"godwit/chaos/history"
)

// lastGroups returns the last observation of each completion group, by id.
func (v *view) lastGroups() map[string]*history.Event {
	last := map[string]*history.Event{}
	for _, e := range v.Groups {
		last[e.Group.ID] = e
	}
	return last
}

// hasCanceledMember reports whether the load generator may have canceled a member of the group.
func (v *view) hasCanceledMember(g *history.Group) bool {
	return slices.ContainsFunc(g.Members, func(id string) bool { return v.accepted[id] != nil && v.accepted[id].canceled })
}

// allMembersReported checks guarantee S25: an all-succeeded group's task reports every member as completed, even after
// a retry.
func allMembersReported(v *view) Result {
	var r Result
	judged := 0
	groups := v.lastGroups()
	for _, e := range v.Deliveries {
		d := e.Delivery
		g := groups[d.Group]
		if g == nil || !g.Group.AllSucceeded {
			continue
		}
		judged++
		for _, id := range g.Group.Members {
			switch status, reported := d.Members[id]; {
			case !reported:
				r.violate(e.At, d.Group, "its task ran without member %s", id)
			case status != "COMPLETED" && !v.undone(id, "COMPLETED"):
				r.violate(e.At, d.Group, "its task ran although member %s is %s", id, status)
			}
		}
	}
	return r.of(judged, "deliveries")
}

// memberRecordsKept checks guarantee S26: the records of a group's members are kept until its task has run. They may be
// missing from a duplicate delivery, because the group may be done by then.
func memberRecordsKept(v *view) Result {
	var r Result
	judged := 0
	groups := v.lastGroups()
	taken := map[string]bool{}
	for _, e := range v.Deliveries {
		d := e.Delivery
		g := groups[d.Group]
		// Check only all-succeeded groups. The load generator may delete the members of other groups before their task
		// runs.
		if g == nil || !g.Group.AllSucceeded || taken[d.Group] {
			continue
		}
		judged++
		taken[d.Group] = d.Reply == "taken"
		for _, id := range d.Missing {
			r.violate(e.At, d.Group, "the record of member %s was gone before its task ran", id)
		}
	}
	return r.of(judged, "deliveries")
}

func successfulRetries(v *view) int {
	return count(v.Groups, func(e *history.Event) bool { return e.Group.AllSucceeded && e.Group.Final && e.Group.Status == "DONE" })
}

func rejectedRetries(v *view) int {
	return count(v.Groups, func(e *history.Event) bool { return e.Group.RetryRejected })
}

// overdueMembers counts the group members that appeared in a webhook after their retention period had expired.
func overdueMembers(v *view) int {
	overdue := map[string]bool{}
	for _, e := range v.Deliveries {
		for id := range e.Delivery.Members {
			if a := v.accepted[id]; a != nil && a.Retention > 0 && e.At > a.ended+a.Retention {
				overdue[id] = true
			}
		}
	}
	return len(overdue)
}

func expiredMembers(v *view) int {
	return count(v.Calls, func(e *history.Event) bool {
		a := v.accepted[e.Call.ID]
		return e.Call.Code == "transfer.not_found" && a != nil && a.mayHaveExpired(e.Until())
	})
}
