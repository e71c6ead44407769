package completion

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	_ "godwit/internal/seedtest"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
	"godwit/transfer/task"
)

// simulation has a store, transfers and the owner of one group.
type simulation struct {
	t             *rapid.T
	now           time.Time
	state, record State
	// pending are the effects that have not been executed yet, in order.
	pending []Effect
	// answers are events that the owner has not received yet.
	answers []Event
	// members are the transfers whose records name the group. acknowledged are the members whose
	// join was confirmed. elsewhere are the members that are not in the group's first record.
	members      map[string]transfer.Phase
	acknowledged map[string]bool
	elsewhere    []string
	tasks        map[string]int
	persists     int
	wake         time.Time
	fired        bool
}

func newSimulation(t *rapid.T) *simulation {
	w := &simulation{
		t: t, now: time.Unix(1_800_000_000, 0).UTC(), members: map[string]transfer.Phase{},
		acknowledged: map[string]bool{}, tasks: map[string]int{},
	}
	spec := Spec{
		ID: "g", Policy: rapid.SampledFrom([]Policy{AllFinished, AllSucceeded, Quorum}).Draw(t, "policy"),
		StartOnEnable: rapid.Bool().Draw(t, "start"),
	}
	if spec.Policy == Quorum {
		spec.Quorum = rapid.IntRange(1, 5).Draw(t, "quorum")
	}
	if rapid.Bool().Draw(t, "task") {
		spec.Task = &task.Spec{Kind: task.Exec, Command: "c"}
	}
	if rapid.Bool().Draw(t, "notify") {
		spec.Notifications = []request.Notification{{Channel: "log", Success: "s", Failure: "f"}}
	}
	if rapid.Bool().Draw(t, "deadline") {
		spec.Deadline = w.now.Add(time.Hour)
	}
	if rapid.Bool().Draw(t, "auto enable") {
		spec.AutoEnableAfter = time.Hour
	}
	var effects []Effect
	w.state, effects = New(spec, w.now)
	w.record = reload(w.state)
	if rapid.Bool().Draw(t, "unread") {
		w.record.MembersUnread = true
		for i := range rapid.IntRange(0, 6).Draw(t, "elsewhere") {
			id := fmt.Sprintf("m%d", i)
			w.members[id] = transfer.PhaseRunning
			w.acknowledged[id] = true
			w.elsewhere = append(w.elsewhere, id)
		}
		w.crash()
		return w
	}
	w.take(effects)
	return w
}

func (w *simulation) apply(ev Event) *errcode.Error {
	before := w.state.Phase
	state, effects, err := Apply(w.state, ev, Context{Now: w.now})
	w.state = state
	if n := state.ended(); n > len(state.Members) || min(state.Completed, state.Failed, state.Canceled) < 0 {
		w.t.Fatalf("%d of %d members are said to have ended", n, len(state.Members))
	}
	if before.Ended() && state.Phase != before && !(before == PhaseFailed && state.Phase == PhaseDone) {
		w.t.Fatalf("%s became %s", before, state.Phase)
	}
	w.take(effects)
	return err
}

func (s *State) ended() int { return s.Completed + s.Failed + s.Canceled }

func (w *simulation) take(effects []Effect) {
	for _, e := range effects {
		if wake, ok := e.(WakeAt); ok {
			w.wake = wake.Time
			continue
		}
		w.pending = append(w.pending, e)
	}
}

// joined is a test-only effect that confirms a member's join. It embeds Persist only to implement
// Effect.
type joined struct {
	Persist
	id string
}

// step executes the first effect, and reports whether there was one.
func (w *simulation) step() bool {
	if len(w.answers) > 0 && (len(w.pending) == 0 || w.mostly()) {
		ev := w.answers[0]
		w.answers = w.answers[1:]
		w.apply(ev)
		return true
	}
	if len(w.pending) == 0 {
		return false
	}
	e := w.pending[0]
	w.pending = w.pending[1:]
	switch e := e.(type) {
	case Persist:
		// One write covers all pending writes.
		w.pending = slices.DeleteFunc(w.pending, func(e Effect) bool { return e == Effect(Persist{}) })
		w.persists++
		w.write(reload(w.state))
	case joined:
		w.acknowledged[e.id] = true
	case ReadMembers:
		w.answers = append(w.answers, MembersRead{IDs: w.elsewhere})
	case CheckMembers:
		for _, id := range w.shuffled() {
			if w.members[id].Terminal() && w.mostly() {
				w.apply(Ended{ID: id, Phase: w.members[id]})
			}
		}
		for _, id := range slices.Sorted(maps.Keys(w.state.Members)) {
			if _, there := w.members[id]; !there {
				w.apply(Left{ID: id})
			}
		}
	case StartMembers:
		for _, id := range e.IDs {
			if w.members[id] == transfer.PhaseIdle {
				w.members[id] = transfer.PhaseRunning
			}
		}
	case CancelMembers:
		for _, id := range e.IDs {
			if phase, there := w.members[id]; there && !phase.Terminal() {
				w.members[id] = transfer.PhaseCanceled
			}
		}
	case CreateTask:
		w.tasks[e.ID] = min(1, w.tasks[e.ID]+1)
		w.apply(TaskCreated{})
	case Notify:
		w.tasks[e.ID] = 1
		w.apply(Notified{Index: e.Index})
	case AskTask:
		if w.tasks[e.ID] == 0 {
			w.t.Fatalf("the record says that %s runs, but there is none", e.ID)
		}
		w.apply(TaskEnded{Succeeded: true})
	}
	return true
}

// write stores a record and checks it.
func (w *simulation) write(r State) {
	w.record = r
	if !r.MembersUnread {
		for id := range w.acknowledged {
			if _, member := r.Members[id]; !member {
				w.t.Fatalf("%s was acknowledged and is not counted", id)
			}
		}
	}
	if r.Phase != PhaseTriggered && r.Phase != PhaseDone {
		return
	}
	if r.MembersUnread {
		w.t.Fatal("fired before its members were known")
	}
	completed := 0
	ended := 0
	for id := range r.Members {
		if phase, there := w.members[id]; phase == transfer.PhaseCompleted {
			completed++
			ended++
		} else if !there || phase.Terminal() {
			ended++
		}
	}
	switch {
	case r.Spec.Policy == Quorum && completed < r.Spec.Quorum,
		r.Spec.Policy == AllSucceeded && completed < len(r.Members):
		w.t.Fatalf("fired with %d of %d completed", completed, len(r.Members))
	case r.Spec.Policy == AllFinished && ended < len(r.Members) && !w.fired:
		w.t.Fatalf("fired with %d of %d ended", ended, len(r.Members))
	}
	w.fired = true
}

func (w *simulation) mostly() bool { return rapid.IntRange(0, 4).Draw(w.t, "luck") > 0 }

func (w *simulation) shuffled() []string {
	ids := slices.Sorted(maps.Keys(w.members))
	if len(ids) < 2 {
		return ids
	}
	return rapid.Permutation(ids).Draw(w.t, "order")
}

// randomEvent applies one random event.
func (w *simulation) randomEvent() {
	id := fmt.Sprintf("m%d", rapid.IntRange(0, 6).Draw(w.t, "member"))
	phase, there := w.members[id]
	// rapid prefers small numbers: spread them over all cases.
	switch uint32(rapid.IntRange(0, 1<<16).Draw(w.t, "what")) * 2654435761 >> 16 % 12 {
	case 0, 1:
		if !there && !w.state.Phase.Ended() {
			w.members[id] = rapid.SampledFrom([]transfer.Phase{transfer.PhaseIdle, transfer.PhaseRunning}).Draw(w.t, "begin")
		}
		w.join(id)
	case 2, 3:
		if there && (phase == transfer.PhaseRunning || phase == transfer.PhaseIdle) {
			w.members[id] = rapid.SampledFrom([]transfer.Phase{transfer.PhaseCompleted, transfer.PhaseFailed, transfer.PhaseCanceled}).Draw(w.t, "end")
			w.report(id)
		}
	case 4:
		for _, other := range w.shuffled() {
			if w.members[other] == transfer.PhaseFailed {
				id = other
				phase = transfer.PhaseFailed
			}
		}
		// An undecided group must be told of the retry; enabling a group checks failed members
		// again.
		undecided := w.state.Phase == PhaseEnabled && w.state.memory.decision == nil
		if phase == transfer.PhaseFailed && (w.state.Phase == PhaseOpen || undecided) {
			w.members[id] = transfer.PhaseRunning
			if undecided || rapid.Bool().Draw(w.t, "reported") {
				w.apply(Retried{ID: id})
			}
		}
	case 5:
		if !w.mostly() {
			w.apply(Enable{})
		}
	case 6:
		w.crash()
	case 7:
		w.now = w.now.Add(time.Duration(rapid.IntRange(1, 600).Draw(w.t, "seconds")) * time.Second)
		w.apply(Tick{})
	default:
		w.step()
	}
}

// join sends Join for a transfer whose record names the group.
func (w *simulation) join(id string) {
	if _, there := w.members[id]; !there {
		return
	}
	switch err := w.apply(Join{ID: id}); {
	case err == nil:
		w.pending = append(w.pending, joined{id: id})
	case err.Code == errcode.CompletionEnabled:
		if w.acknowledged[id] {
			w.t.Fatalf("%s was acknowledged and then refused", id)
		}
		delete(w.members, id)
		w.apply(Left{ID: id})
	}
}

func (w *simulation) report(id string) {
	for range rapid.IntRange(0, 2).Draw(w.t, "times") {
		w.apply(Ended{ID: id, Phase: w.members[id]})
	}
}

// crash executes some of the effects, and then drops everything but the record.
func (w *simulation) crash() {
	for range rapid.IntRange(0, 3).Draw(w.t, "before") {
		w.step()
	}
	w.pending = nil
	w.answers = nil
	w.wake = time.Time{}
	w.state = reload(w.record)
	w.apply(Recovered{})
}

// Under any lost messages and owner crashes, a group counts every acknowledged member, decides
// once, and ends after its members.
func TestRandomEvents(t *testing.T) {
	// The default number of checks misses errors that occur once in a thousand runs.
	for range 60 {
		rapid.Check(t, func(t *rapid.T) {
			w := newSimulation(t)
			for range rapid.IntRange(5, 60).Draw(t, "steps") {
				w.randomEvent()
			}
			w.finish()
		})
	}
}

func (w *simulation) finish() {
	w.apply(Enable{})
	for range 500 {
		if w.step() {
			continue
		}
		if w.state.Phase.Ended() {
			break
		}
		for id, phase := range w.members {
			if phase == transfer.PhaseRunning || (phase == transfer.PhaseIdle && !w.state.Spec.StartOnEnable) {
				w.members[id] = transfer.PhaseCompleted
			}
		}
		if w.wake.IsZero() {
			w.t.Fatalf("%s, and nothing will happen any more", w.state.Phase)
		}
		if w.wake.After(w.now) {
			w.now = w.wake
		}
		w.apply(Tick{})
	}
	s := &w.state
	if !s.Phase.Ended() || w.record.Phase != s.Phase || !w.wake.IsZero() {
		w.t.Fatalf("it rests in %s (%s in the record), waiting on %v", s.Phase, w.record.Phase, s.WaitingOn(10))
	}
	if fired := s.Spec.Task != nil && w.tasks[TaskID("g", "")] == 1; fired != (s.TaskID != "") {
		w.t.Fatalf("%s with task %q, and %v", s.Phase, s.TaskID, w.tasks)
	}
	if len(s.Spec.Notifications) > 0 && w.tasks[notificationID("g", "", 0)] != 1 {
		w.t.Fatal("the notification task is missing")
	}
}

// The number of writes does not depend on how many members join at the same time.
func TestWritesAreFew(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := newSimulation(t)
		w.state.Spec.Policy = AllFinished
		w.state.Spec.Quorum = 0
		n := rapid.IntRange(0, 2000).Draw(t, "members")
		for i := range n {
			id := fmt.Sprintf("m%d", i)
			w.members[id] = transfer.PhaseRunning
			w.join(id)
		}
		w.apply(Enable{})
		for w.step() {
			continue
		}
		for id := range w.members {
			w.members[id] = transfer.PhaseFailed
			w.apply(Ended{ID: id, Phase: transfer.PhaseFailed})
			w.apply(Retried{ID: id})
			w.apply(Ended{ID: id, Phase: transfer.PhaseFailed})
		}
		w.finish()
		if w.persists > 8 {
			t.Fatalf("%d writes for %d members", w.persists, n)
		}
	})
}

// The decision does not depend on the order in which members end.
func TestOrderOfEndsDoesNotMatter(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		phases := rapid.SliceOfN(rapid.SampledFrom([]transfer.Phase{
			transfer.PhaseCompleted, transfer.PhaseFailed, transfer.PhaseCanceled,
		}), 1, 8).Draw(t, "ends")
		spec := Spec{ID: "g", Policy: rapid.SampledFrom([]Policy{AllFinished, AllSucceeded, Quorum}).Draw(t, "policy"), Quorum: 3}
		decide := func(order []int) (Phase, errcode.Code) {
			s, _ := New(spec, time.Time{})
			var ids []string
			for i := range phases {
				ids = append(ids, fmt.Sprint(i))
			}
			for _, id := range ids {
				s, _, _ = Apply(s, Join{ID: id}, Context{})
			}
			s, _, _ = Apply(s, Enable{}, Context{})
			for _, i := range order {
				s, _, _ = Apply(s, Ended{ID: ids[i], Phase: phases[i]}, Context{})
			}
			if s.Err != nil {
				return s.Phase, s.Err.Code
			}
			return s.Phase, ""
		}
		var order []int
		for i := range phases {
			order = append(order, i)
		}
		phase, code := decide(order)
		if !phase.Ended() {
			t.Fatalf("%s after all have ended", phase)
		}
		if p, c := decide(rapid.Permutation(order).Draw(t, "order")); p != phase || c != code {
			t.Fatalf("%s %s in order, %s %s in another", phase, code, p, c)
		}
	})
}

func TestTooManyMembers(t *testing.T) {
	s, _ := New(Spec{ID: "g"}, time.Time{})
	for i := range MaxMembers {
		var err *errcode.Error
		if s, _, err = Apply(s, Join{ID: fmt.Sprintf("t%025d", i)}, Context{}); err != nil {
			t.Fatalf("member %d: %v", i, err)
		}
	}
	s, _, err := Apply(s, Join{ID: "one-more"}, Context{})
	if err == nil || err.Code != errcode.Members {
		t.Fatalf("Join of one more than MaxMembers: %v, want %s", err, errcode.Members)
	}
	if s, _, err = Apply(s, Join{ID: fmt.Sprintf("t%025d", 7)}, Context{}); err != nil || len(s.Members) != MaxMembers {
		t.Fatalf("a member that asks again gets %v", err)
	}
}

func TestMembersFitIntoARecord(t *testing.T) {
	s, _ := New(Spec{ID: "g"}, time.Time{})
	var err *errcode.Error
	bytes := 0
	for i := 0; err == nil; i++ {
		id := fmt.Sprintf("t%0127d", i)
		if s, _, err = Apply(s, Join{ID: id}, Context{}); err == nil {
			bytes += len(id)
		}
	}
	if err.Code != errcode.Members || bytes > maxMemberBytes {
		t.Fatalf("%v after %d bytes", err, bytes)
	}
}
