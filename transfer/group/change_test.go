package group

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"godwit/internal/speedtest"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

func TestNormalize(t *testing.T) {
	for name, tc := range map[string]struct {
		spec  Spec
		limit int
		code  errcode.Code
		field string
	}{
		"plain":                   {Spec{}, 0, "", ""},
		"dots in the name":        {Spec{Name: "a.b"}, 0, "", ""},
		"hyphen before":           {Spec{Name: "-a"}, 0, errcode.ID, "name"},
		"name too long":           {Spec{Name: strings.Repeat("a", 129)}, 0, errcode.ID, "name"},
		"parallel":                {Spec{Behavior: Parallel, Limit: 7}, 7, "", ""},
		"greatest limit":          {Spec{Limit: 10_000}, 10_000, "", ""},
		"limit too great":         {Spec{Limit: 10_001}, 0, errcode.Limit, "limit"},
		"negative limit":          {Spec{Limit: -1}, 0, errcode.Limit, "limit"},
		"serialized":              {Spec{Behavior: Serialized}, 1, "", ""},
		"serialized with limit 1": {Spec{Behavior: Serialized, Limit: 1}, 1, "", ""},
		"serialized with limit 2": {Spec{Behavior: Serialized, Limit: 2}, 0, errcode.Limit, "limit"},
		"unknown behavior":        {Spec{Behavior: "SOME"}, 0, errcode.Enum, "behavior"},
		"label":                   {Spec{Labels: map[string]string{"": ""}}, 0, errcode.Label, "labels"},
	} {
		t.Run(name, func(t *testing.T) {
			if tc.spec.Name == "" {
				tc.spec.Name = "q"
			}
			got, err := Normalize(tc.spec)
			if tc.code != "" {
				if err == nil || err.Code != tc.code || err.Field != tc.field {
					t.Fatalf("Normalize: %v, want %s in the field %q", err, tc.code, tc.field)
				}
				return
			}
			if err != nil || got.Limit != tc.limit || got.Behavior == "" {
				t.Fatalf("Normalize = %+v, %v; want the limit %d and a behavior, nil", got, err, tc.limit)
			}
		})
	}
}

func TestARefusedChangeChangesNothing(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	m := NewMembers()
	m.Put(Member{ID: "a", Created: now})
	before := New(Spec{Name: "q", Behavior: Parallel}, now)
	limit := 3
	paused := true
	got, err := ApplyChange(before, m, Change{Limit: &limit, Paused: &paused, Move: &Move{ID: "x", Where: First}}, now.Add(1))
	if err == nil || got.Spec.Limit != 0 || got.Paused || !got.Updated.Equal(now) {
		t.Fatalf("ApplyChange that moves an unknown member = %+v, %v; want the unchanged group and an error", got, err)
	}
	got, err = ApplyChange(before, m, Change{Limit: &limit, Paused: &paused, Move: &Move{ID: "a", Where: First}}, now.Add(1))
	if err != nil || got.Spec.Limit != 3 || !got.Paused || !got.Updated.After(now) {
		t.Fatalf("ApplyChange that moves a member = %+v, %v; want a paused group with limit 3 and a later Updated, nil", got, err)
	}
}

// Any member of the largest group can be moved to the front, and its positions fit into a record.
func TestPositionsAreBounded(t *testing.T) {
	speedtest.Slow(t)
	now := time.Unix(1_800_000_000, 0)
	m := NewMembers()
	const n = 2 * maxPositions
	for i := range n {
		m.Put(Member{ID: fmt.Sprintf("m%06d", i), Created: now.Add(time.Duration(i))})
	}
	s := New(Spec{Name: "q"}, now)
	for _, i := range []int{1, n / 2, n - 1} {
		moved, err := applyMove(s, m, Move{ID: fmt.Sprintf("m%06d", i), Where: PlayFromHere}, now)
		if err != nil || len(moved.Positions) > maxPositions {
			t.Fatalf("member %d: %d positions, %v", i, len(moved.Positions), err)
		}
		m.sorted = false
	}
	moved, err := applyMove(s, m, Move{ID: fmt.Sprintf("m%06d", n/2), Where: PlayFromHere}, now)
	if err != nil {
		t.Fatal(err)
	}
	if _, err = applyMove(moved, m, Move{ID: fmt.Sprintf("m%06d", n/2+1), Where: First}, now); err == nil || err.Code != errcode.Members {
		t.Fatalf("more positions than a record holds: %v", err)
	}
	if _, err = applyMove(moved, m, Move{ID: fmt.Sprintf("m%06d", n/4), Where: Last}, now); err != nil {
		t.Fatalf("one that has a position cannot be moved: %v", err)
	}
}

func TestMembers(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	m := NewMembers()
	m.Put(Member{ID: "a", Created: now, Status: Waiting})
	m.Put(Member{ID: "b", Created: now, Status: Delayed, NotBefore: now.Add(2)})
	m.Put(Member{ID: "c", Created: now, Status: Delayed, NotBefore: now.Add(1)})
	m.Put(Member{ID: "d", Created: now, Status: Delayed, NotBefore: now})
	if at := m.NextDelay(now); !at.Equal(now.Add(1)) {
		t.Errorf("next delay %v", at)
	}
	if at := m.NextDelay(now.Add(2)); !at.IsZero() {
		t.Errorf("next delay %v", at)
	}
	if c := m.Count(); m.Len() != 4 || c[Waiting] != 1 || c[Delayed] != 3 {
		t.Errorf("%d members, %v", m.Len(), c)
	}
	state := New(Spec{}, now)
	if order := m.Order(state, 2); len(order) != 2 || order[0] != "a" {
		t.Errorf("Order(2) = %v, want 2 members with a first", order)
	}
	m.Put(Member{ID: "b", Created: now, Priority: request.PriorityHigh, Status: Running})
	if order := m.Order(state, 9); len(order) != 4 || order[0] != "b" {
		t.Errorf("Order(9) after b got a high priority = %v, want 4 members with b first", order)
	}
	m.Remove("b")
	m.Remove("b")
	if _, known := m.Get("b"); known || m.Len() != 3 || len(m.Order(state, 9)) != 3 {
		t.Error("it was not forgotten")
	}
}
