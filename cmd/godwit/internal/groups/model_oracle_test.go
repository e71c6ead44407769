package groups_test

import (
	"os"
	"slices"
	"strings"
	"time"

	"godwit/client"
	pb "godwit/protos/godwit/v1"
)

const (
	completed = pb.Transfer_COMPLETED
	failed    = pb.Transfer_FAILED
	canceled  = pb.Transfer_CANCELED
)

// model is what a user can know from commands, files and events. It takes the status of each transfer from
// "transfer ls", and derives the members and the outcome of each group itself.
type model struct {
	transfers map[string]*transfer
	lastID    map[string]string // by the file of a step
	groups    []*group          // oldest first, including those that are gone
	current   *group            // the newest group named g
	lastCrash time.Time
}

type transfer struct {
	id, file, content string
	status, previous  pb.Transfer_Status // at the last two checks
	removed           bool
	group             *group    // the last one that it joined
	released          time.Time // zero while it is unfinished or protected
}

func (t *transfer) ended() bool { return client.Terminal(t.status) }

// protected reports whether the record must not expire.
func (t *transfer) protected() bool {
	return t.group != nil && !t.group.gone && !t.group.done() && !t.group.canceled
}

// needs reports whether the group of a transfer prevents users from removing it.
func (w *world) needs(t *transfer) bool {
	return t.protected() && (!t.group.decided() || (w.has("submit") && t.status == completed))
}

// arrived reports whether the file exists, in this version or a later one.
func (t *transfer) arrived(files map[string]string) bool {
	return strings.HasPrefix(files[t.file], t.content)
}

type group struct {
	id, task      string
	shown         *pb.CompletionGroup // at the last check that listed it
	quorum, depth int
	members       map[string]*transfer
	retry         *group
	enabled, gone bool
	canceled      bool // it then counts as enabled and decided, with an empty outcome
	// outcome is nil until the decision. It omits the members that may have been running when a quorum was reached.
	outcome map[string]pb.Transfer_Status
	met     bool // the policy is met
	// These count all events, the accepted ones, and the duplicates that are allowed.
	attempts, accepted, repeats int
}

func (g *group) open() bool    { return !g.gone && !g.enabled }
func (g *group) decided() bool { return g.outcome != nil }
func (g *group) done() bool    { return g.shown.GetStatus() == pb.CompletionGroup_DONE }
func (g *group) ended() bool   { return client.CompletionEnded(g.shown.GetStatus()) }
func (g *group) busy() bool    { return !g.gone && g.enabled && !g.ended() }

// undelivered reports whether the group has a task that has not succeeded.
func (g *group) undelivered() bool { return !g.gone && !g.done() && g.shown.GetTask() != nil }

func (g *group) mayExpire() bool {
	return g.ended() && time.Since(g.shown.GetFinishTime().AsTime()) > retention-recoveryTime
}

func (g *group) join(t *transfer) {
	g.members[t.id] = t
	t.group = g
}

func (g *group) lastRetry() *group {
	for g.retry != nil {
		g = g.retry
	}
	return g
}

func (g *group) count(statuses ...pb.Transfer_Status) (n int) {
	for _, t := range g.members {
		if slices.Contains(statuses, t.status) {
			n++
		}
	}
	return n
}

// lostMembers returns the members that no retry can complete.
func (g *group) lostMembers() (ids []string) {
	for id, t := range g.members {
		if t.status == canceled || (t.removed && g.outcome[id] != completed) {
			ids = append(ids, id)
		}
	}
	return ids
}

func (m *model) lastGroup(match func(*group) bool) *group {
	for _, g := range slices.Backward(m.groups) {
		if match(g) {
			return g
		}
	}
	return nil
}

// newGroup adds a group, which replaces any other with its ID.
func (w *world) newGroup(shown *pb.CompletionGroup, quorum int) *group {
	g := &group{id: shown.GetId(), shown: shown, quorum: quorum, members: map[string]*transfer{}}
	if old := w.lastGroup(func(old *group) bool { return old.id == g.id }); old != nil {
		w.require(!old.busy(), "%s was replaced before it ended", g.id)
		old.gone = true
	}
	w.groups = append(w.groups, g)
	return g
}

// required returns how many members must complete.
func (w *world) required(g *group) int {
	if w.has("all-succeeded") {
		return len(g.members)
	}
	return g.quorum
}

func (w *world) require(ok bool, format string, args ...any) {
	if !ok {
		w.Helper()
		w.Fatalf(format, args...)
	}
}

func (w *world) listTransfers() map[string]*pb.Transfer {
	var list pb.ListTransfersResponse
	w.wantExit(w.decode(&list, "transfer", "ls"), 0)
	return byID(list.GetTransfers())
}

func byID[T interface{ GetId() string }](items []T) map[string]T {
	m := map[string]T{}
	for _, item := range items {
		m[item.GetId()] = item
	}
	return m
}

// checkAfter waits, and then compares lists, files and events with the model.
func (w *world) checkAfter(wait time.Duration) {
	time.Sleep(wait)
	transfers := w.listTransfers()
	var list pb.ListCompletionGroupsResponse
	w.wantExit(w.decode(&list, "completion", "ls"), 0)
	var events []event
	w.locked(func() { events = w.events })
	if len(events) > 0 && time.Since(events[len(events)-1].received) < settleTime/2 {
		w.checkAfter(settleTime) // the lists may predate that delivery
		return
	}
	w.locked(func() { w.events = w.events[len(events):] })

	groups := byID(list.GetCompletionGroups())
	for _, g := range w.groups {
		if shown := groups[g.id]; !g.gone && shown != nil {
			g.shown = shown
			w.logf("    %s %s %v", g.id, shown.GetStatus(), shown.GetMembers())
		} else {
			w.require(g.gone || g.mayExpire(), "%s disappeared", g.id)
			g.gone = true
		}
	}
	for id, t := range w.transfers {
		w.checkTransfer(t, transfers[id])
	}
	live := slices.DeleteFunc(slices.Clone(w.groups), func(g *group) bool { return g.gone })
	w.require(len(groups) == len(live), "%d groups are listed, want %d", len(groups), len(live))
	for _, g := range live {
		w.decide(g)
	}
	for _, e := range events {
		w.checkEvent(e)
	}
	for _, g := range live {
		w.checkGroup(g)
	}
}

func (w *world) checkTransfer(t *transfer, shown *pb.Transfer) {
	t.previous = t.status
	if shown == nil {
		w.require(t.removed || !t.protected(), "the record of member %s (%s) was deleted", t.id, t.file)
		t.removed = true
		return
	}
	t.status = shown.GetStatus()
	w.logf("    %s (%s) %s", t.id, t.file, t.status)
	w.require(!t.removed, "%s was not removed", t.id)
	w.require(t.status != completed || t.arrived(w.files()), "%s completed without its file", t.id)
	if !t.ended() || t.protected() {
		t.released = time.Time{}
	} else if t.released.IsZero() {
		t.released = time.Now()
	}
	idle := min(time.Since(t.released), time.Since(shown.GetFinishTime().AsTime()), time.Since(w.lastCrash)-recoveryTime)
	w.require(t.released.IsZero() || idle < retention+recoveryTime, "%s did not expire", t.id)
}

// decide applies the policy.
func (w *world) decide(g *group) {
	met := g.count(completed) >= w.required(g)
	early := g.quorum > 0 && met
	if !g.enabled || g.decided() || (!early && g.count(completed, failed, canceled) < len(g.members)) {
		return
	}
	g.met = met
	g.task = g.shown.GetTask().GetId()
	g.outcome = map[string]pb.Transfer_Status{}
	for id, t := range g.members {
		retried := g.depth > 0 && t.status == failed
		if !early || (t.ended() && t.status == t.previous && !retried) {
			g.outcome[id] = t.status
		}
	}
	switch {
	case !met || (g.ended() && g.quorum == 0 && g.count(failed, canceled) > 0):
		w.wantExit(w.godwit("completion", "wait", g.id), exitSomeFailed)
	case g.done() && g.count(completed) == len(g.members):
		w.wantExit(w.godwit("completion", "wait", g.id), 0)
	}
}

func (w *world) checkGroup(g *group) {
	counts := g.shown.GetMembers()
	w.require(int(counts.GetTotal()) == len(g.members), "%s has %d members, want %d", g.id, counts.GetTotal(), len(g.members))
	w.require(int(g.shown.GetQuorum()) == g.quorum, "the quorum of %s changed", g.id)
	w.require(g.met == (g.task != "") && (g.met || g.shown.GetTask() == nil), "%s has the task %v; policy met: %t", g.id, g.shown.GetTask(), g.met)
	switch {
	case !g.decided():
		w.require(!g.ended(), "%s ended too early", g.id)
		w.require(int(counts.GetCompleted()) == g.count(completed), "%s counts %d completed members, want %d", g.id, counts.GetCompleted(), g.count(completed))
	case g.canceled:
		w.require(g.ended() && !g.done() && g.shown.GetAttention() == nil, "the canceled group %s is %v", g.id, g.shown)
		return
	case !g.met:
		w.require(g.ended() && !g.done(), "%s did not fail", g.id)
		w.require((g.attempts > 0) == w.has("on-failure"), "%s sent %d failure events", g.id, g.attempts)
	case w.has("submit"):
		w.require(g.done(), "the task of %s did not succeed", g.id)
		copies, _ := os.ReadDir(w.path("copies", g.task))
		w.require(len(copies) >= w.required(g), "%s made only %d copies", g.id, len(copies))
		for id, status := range g.outcome {
			_, err := os.Stat(w.path("copies", g.task, id))
			w.require(status != completed || err == nil, "%s did not copy %s", g.id, id)
		}
	default:
		w.require(g.attempts > 0 && g.done() == (g.accepted > 0), "%s is %s after %d of %d events were accepted", g.id, g.shown.GetStatus(), g.accepted, g.attempts)
	}
	abandoned := w.has("abandon") && g.open() && len(g.members) > 0 && g.count(completed, failed, canceled) == len(g.members)
	if abandoned || (g.decided() && !g.met && g.retry == nil && !g.mayExpire()) {
		var report pb.StatusReport
		w.decode(&report, "status")
		w.require(byID(report.GetRows())[g.id] != nil, "status omits %s", g.id)
	}
}

// checkEvents checks the new events without waiting.
func (w *world) checkEvents() {
	var events []event
	w.locked(func() {
		events = w.events
		w.events = nil
	})
	for _, e := range events {
		w.checkEvent(e)
	}
}

func (w *world) checkEvent(e event) {
	w.logf("    event %s %+v", e.ID, e.Data)
	g := w.lastGroup(func(g *group) bool { return g.id == e.Subject && !g.shown.GetCreateTime().AsTime().After(e.Time) })
	w.require(g != nil && g.decided() && !g.canceled && g.met == strings.HasSuffix(e.Type, ".finished"), "unexpected event %s for %s", e.Type, e.Subject)
	g.attempts++
	if e.accepted {
		g.accepted++
	}
	w.require(g.accepted <= 1+g.repeats, "duplicate event for %s", g.id)
	counts := e.Data.Members
	w.require(counts.Total == len(g.members), "the event counts %d members, want %d", counts.Total, len(g.members))
	if !g.met {
		for id, status := range g.outcome {
			w.require(slices.Contains(e.Data.Unsuccessful, id) == (status != completed), "the failure event misreports %s, which was %s", id, status)
		}
		return
	}
	w.require(e.ID == g.task, "the event has the ID %s, want %s", e.ID, g.task)
	listed := map[pb.Transfer_Status]int{}
	for _, member := range e.Data.Transfers {
		t := g.members[member.ID]
		w.require(t != nil, "the event lists %s, which is not a member", member.ID)
		status := pb.Transfer_Status(pb.Transfer_Status_value[member.Status])
		listed[status]++
		want, known := g.outcome[t.id]
		// A member that was retried after the decision counts as failed until it completes.
		retried := want == failed && !t.removed && status == completed
		// A quorum may be reached before the group learns how the other members ended. The event then has only the
		// transfer's record, which may show a later cancellation, and is not saved once the group is done.
		uncounted := g.quorum > 0 && ((status == canceled && t.status == canceled) || (t.removed && status == pb.Transfer_STATUS_UNSPECIFIED))
		w.require(!known || status == want || retried || uncounted, "the event reports %s as %s, want %s", t.id, status, want)
		w.require(status != completed || t.arrived(e.files), "the event arrived before the file %s", t.file)
	}
	w.require(counts.Total == len(e.Data.Transfers) && counts.Completed == listed[completed] &&
		counts.Failed == listed[failed] && counts.Canceled == listed[canceled], "the counts of the event differ from its list")
	w.require(counts.Completed+counts.Failed+counts.Canceled+counts.Unfinished == counts.Total, "the counts of the event do not add up")
	w.require(g.quorum > 0 || counts.Unfinished == 0, "the event has unfinished members")
	w.require(counts.Completed >= w.required(g), "the event has %d completed members, want %d", counts.Completed, w.required(g))
}

// checkRejectedRetry fails unless there is a reason not to retry a group.
func (w *world) checkRejectedRetry(g *group, res result) {
	if res.exit == exitNotFound && g.mayExpire() {
		return
	}
	w.wantExit(res, exitConflict)
	lost := g.lostMembers()
	switch {
	case !g.decided(), g.canceled, len(g.members) < g.quorum:
	case w.lastGroup(func(other *group) bool { return other.depth == g.depth+1 && other.busy() }) != nil:
		// A retry from an earlier night still has the ID.
	case g.met:
		for id, t := range w.listTransfers() {
			w.require(g.members[id] == nil || t.GetStatus() != failed, "the failed member %s was not retried", id)
		}
	default:
		w.require(len(g.members)-len(lost) < w.required(g), "the retry of %s was rejected, but could meet its policy", g.id)
		for _, id := range lost {
			w.require(strings.Contains(res.stderr, id), "the rejection does not name %s", id)
		}
	}
}
