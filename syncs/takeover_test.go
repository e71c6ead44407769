package syncs_test

import (
	"testing"

	"godwit/syncs"
	"godwit/syncs/plan"
)

func TestDecideTakeover(t *testing.T) {
	running := []syncs.Run{{Number: 1, Status: syncs.StatusRunning}}
	for name, c := range map[string]struct {
		other                syncs.State
		named, dry, onDemand bool
		want                 string
	}{
		"idle":                 {want: "take over"},
		"named":                {named: true, want: "refuse"},
		"dry run beside named": {named: true, dry: true, want: "create"},
		"running":              {other: syncs.State{Runs: running}, onDemand: true, want: "refuse"},
		"dry run during a run": {other: syncs.State{Runs: running}, dry: true, want: "take over"},
		"paused on a server":   {other: syncs.State{Paused: true}, want: "refuse"},
		"interrupted":          {other: syncs.State{Runs: running, Interrupted: true}, onDemand: true, want: "cancel"},
		"stalled":              {other: syncs.State{Runs: running, Stalled: true}, want: "cancel"},
		"stalled and named":    {other: syncs.State{Runs: running, Stalled: true}, named: true, want: "refuse"},
		"stalled and paused":   {other: syncs.State{Runs: running, Stalled: true, Paused: true}, want: "refuse"},
		"dry run in a stall":   {other: syncs.State{Runs: running, Stalled: true}, dry: true, want: "take over"},
		"changing its source":  {other: syncs.State{SourceChange: &plan.SourceChange{Pending: true}}, want: "wait"},
	} {
		deleting := func(source string) *plan.Spec {
			spec := between(source, "file:///to/")
			spec.Delete = plan.DeleteOwn
			return normalized(t, spec)
		}
		c.other.Spec = *deleting("file:///monday/")
		if c.named {
			c.other.Spec.Name = "nightly"
		}
		spec := deleting("file:///tuesday/")
		spec.DryRun = c.dry
		got := "create"
		switch takeover, err := syncs.DecideTakeover(spec, true, []*syncs.State{&c.other}, c.onDemand); {
		case err != nil:
			got = "refuse"
		case takeover.Cancel:
			got = "cancel"
		case takeover.Busy != "":
			got = "wait"
		case takeover.Change != nil:
			got = "take over"
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func normalized(t *testing.T, s plan.Spec) *plan.Spec {
	t.Helper()
	normal, e := plan.Normalize(s)
	if e != nil {
		t.Fatalf("Normalize: %v, want no error", e)
	}
	if again, e := plan.Normalize(normal); e != nil || !again.Equal(&normal) {
		t.Fatalf("normalized again: %+v, %v; want %+v", again, e, normal)
	}
	return &normal
}
