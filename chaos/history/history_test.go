package history

import (
	"path/filepath"
	"slices"
	"testing"
	"time"
)

func TestLives(t *testing.T) {
	step := func(at int, node string, p Process) Event {
		return Event{At: time.Duration(at), Node: node, Process: &p}
	}
	h := New([]Event{
		step(9, "a", Process{Step: StepStart}),
		step(1, "a", Process{Step: StepStart}),
		step(2, "a", Process{Step: StepReady}),
		step(1, "b", Process{Step: StepStart}),
		step(6, "a", Process{Step: StepEnd, Code: -1, Wanted: true}),
		{At: 20, Finding: &Finding{}},
	})
	if got := h.Nodes(); !slices.Equal(got, []string{"a", "b"}) {
		t.Errorf("Nodes() = %v, want [a b]", got)
	}
	want := []Life{
		{Node: "a", Number: 1, Start: 1, Ready: 2, End: 6, Ended: true, Code: -1, Wanted: true},
		{Node: "a", Number: 2, Start: 9, End: 20},
	}
	if got := h.Lives("a"); !slices.Equal(got, want) {
		t.Errorf(`Lives("a") = %+v, want %+v`, got, want)
	}
	for at, want := range map[int]int{0: 0, 1: 1, 6: 1, 7: 0, 9: 2, 20: 2} {
		got := 0
		if l := h.LifeAt("a", time.Duration(at)); l != nil {
			got = l.Number
		}
		if got != want {
			t.Errorf("at %d: life %d, not %d", at, got, want)
		}
	}
}

func TestRecorder(t *testing.T) {
	r, err := Create(filepath.Join(t.TempDir(), "history"), Run{Seed: 7})
	if err != nil {
		t.Fatal(err)
	}
	r.Add(Event{End: 9 * time.Hour, Fault: &Fault{Kind: "kill.all"}})
	r.Add(Event{Finding: &Finding{Text: "x"}})
	h, err := r.Close()
	if err != nil {
		t.Fatal(err)
	}
	if h.Run.Seed != 7 || len(h.Findings) != 1 || h.Healed() != 9*time.Hour || !h.Faults[0].Fault.Is(FaultKill) {
		t.Errorf("the recorded history is %+v, want seed 7, one finding and a kill that is healed at 9h", h)
	}
	if _, err := r.Close(); err == nil {
		t.Error("closed twice")
	}
	var none *Recorder
	none.Add(Event{})
}
