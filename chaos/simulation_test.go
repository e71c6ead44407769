package chaos

import "testing"

// TestSimulation injects 100 faults into simulated clusters.
func TestSimulation(t *testing.T) {
	t.Parallel()
	folder := t.ArtifactDir()
	r, err := Simulate(t.Context(), SimulationOptions{Folder: folder, Seed: 1, Seeds: 4, Mix: MixOptions{Faults: 25}})
	if err != nil {
		t.Fatal(err)
	}
	t.Log(r.String())
	for _, run := range r.Runs {
		for _, v := range run.Violations() {
			t.Errorf("go run ./chaos/cmd/chaos -simulate -faults 25 -seed %d: %s", run.Seed, v)
		}
	}
	if _, total := r.Faults(); total < 100 {
		t.Errorf("only %d faults were judged", total)
	}
}
