package group

import (
	"slices"
	"testing"
	"time"

	"godwit/transfer/errcode"
)

// TestWindow checks that members get turns only at night if the group's schedule says so.
func TestWindow(t *testing.T) {
	spec, err := Normalize(Spec{Name: "nightly", Timetable: "22:00,off 06:00,0"})
	if err != nil {
		t.Fatal(err)
	}
	noon := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	s := New(spec, noon)
	m := NewMembers()
	m.Put(Member{ID: "a", Created: noon, Status: Waiting})
	if grant, _ := Plan(s, m, noon); len(grant) > 0 {
		t.Errorf("%v run at noon", grant)
	}
	night := NextPlan(s, m, noon)
	if want := noon.Add(10 * time.Hour); !night.Equal(want) {
		t.Errorf("next plan at %s, want %s", night, want)
	}
	if grant, _ := Plan(s, m, night); !slices.Equal(grant, []string{"a"}) {
		t.Errorf("%v run at night", grant)
	}
	m.Put(Member{ID: "a", Created: noon, Status: Running, HasPermit: true})
	if _, revoke := Plan(s, m, NextPlan(s, m, night)); !slices.Equal(revoke, []string{"a"}) {
		t.Errorf("%v stop in the morning", revoke)
	}
	for _, text := range []string{"at night", "22:00,1M 06:00,0", "0"} {
		if _, err := Normalize(Spec{Name: "nightly", Timetable: text}); err == nil || err.Code != errcode.Enum || err.Field != "timetable" {
			t.Errorf("Normalize with the timetable %q: %v, want %s in the field timetable", text, err, errcode.Enum)
		}
	}
}
