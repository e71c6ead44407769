package group

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	_ "godwit/internal/seedtest"
	"godwit/transfer/request"
)

// randomGroup is a group with random members and events.
type randomGroup struct {
	t       *rapid.T
	now     time.Time
	state   State
	members *Members
	made    int
}

func newRandomGroup(t *rapid.T) *randomGroup {
	spec := Spec{Name: "q", Limit: rapid.IntRange(0, 4).Draw(t, "limit"), StrictOrder: rapid.Bool().Draw(t, "strict")}
	spec.Behavior = rapid.SampledFrom([]Behavior{Parallel, Parallel, Serialized}).Draw(t, "behavior")
	if spec.Behavior == Serialized {
		spec.Limit = 1
	}
	now := time.Unix(1_800_000_000, 0).UTC()
	return &randomGroup{t: t, now: now, state: New(spec, now), members: NewMembers()}
}

func (q *randomGroup) add() {
	q.made++
	q.members.Put(Member{
		ID: fmt.Sprintf("m%d", q.made), Created: q.now, Status: Waiting,
		Priority: rapid.SampledFrom([]request.Priority{request.PriorityDefault, request.PriorityLow, request.PriorityHigh}).Draw(q.t, "priority"),
	})
	// Some members are created at the same time.
	q.now = q.now.Add(time.Duration(rapid.SampledFrom([]int64{0, 1, 3, int64(time.Second), int64(15 * time.Minute)}).Draw(q.t, "pause")))
}

// any returns a random member, "" if there is none.
func (q *randomGroup) any(label string) string {
	order := q.members.Order(q.state, q.members.Len())
	if len(order) == 0 {
		return ""
	}
	return rapid.SampledFrom(order).Draw(q.t, label)
}

func (q *randomGroup) put(id string, change func(*Member)) {
	m, known := q.members.Get(id)
	if known {
		change(&m)
		q.members.Put(m)
	}
}

func (q *randomGroup) randomEvent() {
	id := q.any("member")
	switch rapid.IntRange(0, 8).Draw(q.t, "what") {
	case 0, 1:
		q.add()
	case 2:
		q.members.Remove(id)
	case 3:
		q.put(id, func(m *Member) {
			m.Status = rapid.SampledFrom([]Status{Waiting, Running, Paused, Delayed, Idle}).Draw(q.t, "standing")
			m.NotBefore = q.now.Add(time.Minute)
		})
	case 4:
		q.put(id, func(m *Member) { m.HasPermit = false })
	case 5:
		q.move(id)
	case 6:
		limit := rapid.IntRange(0, 4).Draw(q.t, "new limit")
		paused := rapid.Bool().Draw(q.t, "paused")
		if state, err := ApplyChange(q.state, q.members, Change{Limit: &limit, Paused: &paused}, q.now); err == nil {
			q.state = state
		}
	case 7:
		q.now = q.now.Add(time.Duration(rapid.IntRange(0, 120).Draw(q.t, "seconds")) * time.Second)
	case 8:
		q.put(id, func(m *Member) { m.Priority = request.PriorityHigh })
		if rapid.Bool().Draw(q.t, "ends before the next plan") {
			q.members.Remove(id)
		}
	}
}

// plan applies a plan and checks it.
func (q *randomGroup) plan() {
	grant, revoke := Plan(q.state, q.members, q.now)
	limit := q.state.Spec.slots(q.members.Len())
	permits := len(q.members.permits)
	if len(grant) > 0 && (permits+len(grant) > limit || q.state.Paused) {
		q.t.Fatalf("%v are granted with %d turns, limit %d, paused %v", grant, permits, limit, q.state.Paused)
	}
	for _, id := range revoke {
		if m, _ := q.members.Get(id); !m.HasPermit || slices.Contains(grant, id) {
			q.t.Fatalf("%s has no turn to be taken", id)
		}
	}
	if kept := permits - len(revoke); kept > limit || (q.state.Paused && kept > 0) {
		q.t.Fatalf("%d keep their turn, the limit is %d, paused %v", kept, limit, q.state.Paused)
	}
	if q.state.Spec.StrictOrder {
		q.checkStrict(grant, revoke, limit)
	}
	for _, id := range grant {
		q.put(id, func(m *Member) {
			if m.HasPermit || m.Status == Paused || m.Status == Idle {
				q.t.Fatalf("%s is granted a turn and is %s, turn %v", id, m.Status, m.HasPermit)
			}
			m.HasPermit = true
		})
	}
	if !q.state.Paused {
		q.checkOrder(limit)
	}
	again, still := Plan(q.state, q.members, q.now)
	if len(again) > 0 || !slices.Equal(revoke, still) {
		q.t.Fatalf("plans %v %v, then %v %v", grant, revoke, again, still)
	}
}

// checkStrict fails if a member overtakes a member that holds its position.
func (q *randomGroup) checkStrict(grant, revoke []string, limit int) {
	taken := len(q.members.permits) - len(revoke)
	for _, id := range q.members.Order(q.state, q.members.Len()) {
		m, _ := q.members.Get(id)
		if slices.Contains(grant, id) && taken >= limit {
			q.t.Fatalf("%s overtakes", id)
		}
		if m.Status != Idle && (!m.HasPermit || slices.Contains(revoke, id)) {
			taken++
		}
	}
}

// checkOrder fails if a member waits while there are free turns and no member before it holds its
// position.
func (q *randomGroup) checkOrder(limit int) {
	waits := ""
	free := limit - len(q.members.permits)
	for _, id := range q.members.Order(q.state, q.members.Len()) {
		m, _ := q.members.Get(id)
		runnable := m.Status == Waiting || m.Status == Running || (m.Status == Delayed && !m.NotBefore.After(q.now))
		switch {
		case m.HasPermit:
		case runnable && free > 0:
			q.t.Fatalf("%s waits and %d turns are left", id, free)
		case runnable && waits == "":
			waits = id
		case !runnable && m.Status != Idle && q.state.Spec.StrictOrder && free > 0:
			free--
		}
	}
}

// move moves a member and compares the order with that of a plain list.
func (q *randomGroup) move(id string) {
	if id == "" {
		return
	}
	mv := Move{ID: id, Where: rapid.SampledFrom([]Where{First, Last, Before, After, PlayFromHere}).Draw(q.t, "where"), Other: q.any("other")}
	want := q.members.Order(q.state, q.members.Len())
	at := slices.Index(want, id)
	if mv.Where == PlayFromHere {
		want = slices.Concat(want[at:], want[:at])
	} else {
		want = slices.Delete(want, at, at+1)
		to := map[Where]int{First: 0, Last: len(want), Before: slices.Index(want, mv.Other), After: slices.Index(want, mv.Other) + 1}[mv.Where]
		if mv.Other == id && (mv.Where == Before || mv.Where == After) {
			return
		}
		want = slices.Insert(want, to, id)
	}
	state, err := applyMove(q.state, q.members, mv, q.now)
	if err != nil {
		q.t.Fatalf("applyMove(%+v): %v, want no error", mv, err)
	}
	q.state = state
	if got := q.members.Order(state, q.members.Len()); !slices.Equal(got, want) {
		q.t.Fatalf("%+v leads to %v, not %v", mv, got, want)
	}
	for id := range state.Positions {
		if _, known := q.members.Get(id); !known {
			q.t.Fatalf("%s has ended and has a position", id)
		}
	}
}

// checkLoaded fails unless the order is the same after the record is loaded.
func (q *randomGroup) checkLoaded() {
	want := q.members.Order(q.state, q.members.Len())
	loaded := NewMembers()
	for _, id := range rapid.Permutation(want).Draw(q.t, "loaded") {
		m, _ := q.members.Get(id)
		loaded.Put(m)
	}
	if got := loaded.Order(q.state, loaded.Len()); len(got) != q.members.Len() || !slices.Equal(got, want) {
		q.t.Fatalf("%v is loaded, not %v", got, want)
	}
}

// TestRandomEvents checks that there are never more turns than the limit, that no turn is left
// unused, that no member is skipped, and that moves produce the right order.
func TestRandomEvents(t *testing.T) {
	for range 20 {
		rapid.Check(t, func(t *rapid.T) {
			q := newRandomGroup(t)
			for range rapid.IntRange(10, 80).Draw(t, "steps") {
				q.randomEvent()
				q.plan()
				q.checkLoaded()
			}
			q.drain()
		})
	}
}

// drain runs all members to their end.
func (q *randomGroup) drain() {
	paused := false
	q.state, _ = ApplyChange(q.state, q.members, Change{Paused: &paused}, q.now)
	for _, id := range q.members.Order(q.state, q.members.Len()) {
		q.put(id, func(m *Member) { m.Status = Waiting })
	}
	for range 2 * q.members.Len() {
		q.plan()
		_, revoke := Plan(q.state, q.members, q.now)
		for _, id := range revoke {
			q.put(id, func(m *Member) { m.HasPermit = false })
		}
		for id := range q.members.permits {
			q.members.Remove(id)
			break
		}
	}
	if n := q.members.Len(); n > 0 {
		q.t.Fatalf("%d members never run", n)
	}
}

// With a constant stream of members of default priority, a member of low priority still gets its
// turn.
func TestNoStarvation(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		q := newRandomGroup(t)
		q.state = New(Spec{Name: "q", Behavior: Serialized, Limit: 1, StrictOrder: q.state.Spec.StrictOrder}, q.now)
		begin := q.now
		q.members.Put(Member{ID: "old", Priority: request.PriorityLow, Created: q.now, Status: Waiting})
		takes := time.Duration(rapid.IntRange(30, 100).Draw(t, "seconds")) * time.Second
		for i := range 200 {
			q.members.Put(Member{ID: fmt.Sprintf("new%d", i), Priority: request.PriorityDefault, Created: q.now, Status: Waiting})
			q.plan()
			q.now = q.now.Add(takes)
			for id := range q.members.permits {
				q.members.Remove(id)
				if id == "old" {
					if waited := q.now.Sub(begin); waited > 20*time.Minute+2*takes {
						t.Fatalf("it waited %v", waited)
					}
					return
				}
			}
		}
		t.Fatal("it never ran")
	})
}

// Members created after a move come behind all moved ones of the same priority.
func TestNewMembersComeLast(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		q := newRandomGroup(t)
		n := rapid.IntRange(1, 20).Draw(t, "members")
		for i := range n {
			q.members.Put(Member{ID: fmt.Sprintf("m%02d", i), Created: q.now.Add(time.Duration(i) * time.Millisecond), Status: Waiting})
		}
		q.now = q.now.Add(time.Second)
		for range rapid.IntRange(1, 10).Draw(t, "moves") {
			q.move(q.any("member"))
		}
		q.members.Put(Member{ID: "a", Created: q.now.Add(time.Second), Status: Waiting})
		if order := q.members.Order(q.state, n+1); order[n] != "a" {
			t.Fatalf("after the moves the order is %v, want the new member a last", order)
		}
	})
}
