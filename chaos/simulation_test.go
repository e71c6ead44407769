//go:build integration

package chaos

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"godwit/chaos/check"
	"godwit/internal/speedtest"
)

// TestSimulation injects 100 faults into simulated clusters, or 20 under the race detector.
func TestSimulation(t *testing.T) {
	t.Parallel()
	const seeds = 2
	faults := speedtest.Cases(t, 20, 100, 100)
	r, err := Simulate(t.Context(), SimulationOptions{Folder: t.ArtifactDir(), Seed: 1, Seeds: seeds, Mix: MixOptions{Faults: faults / seeds}})
	if err != nil {
		t.Fatal(err)
	}
	t.Log(r.String())
	for _, run := range r.Runs {
		for _, v := range run.Violations() {
			t.Errorf("go run ./chaos/cmd/chaos -simulate -seed %d: %s", run.Seed, v)
		}
	}
	for _, state := range r.Missed() {
		t.Errorf("the runs missed a state that they must reach: %s", state)
	}
	if _, total := r.Faults(); total < faults {
		t.Errorf("only %d faults were judged", total)
	}
}

// TestSimulatedExpiry_Long retries completion groups under faults while the retention of their members runs out.
func TestSimulatedExpiry_Long(t *testing.T) {
	speedtest.Long(t)
	t.Parallel()
	r, err := Simulate(t.Context(), SimulationOptions{Folder: t.ArtifactDir(), Seed: 1, Seeds: 4, Mix: expiryMix(40)})
	if err != nil {
		t.Fatal(err)
	}
	t.Log(r.String())
	for _, run := range r.Runs {
		for _, v := range run.Violations() {
			t.Errorf("seed %d: %s", run.Seed, v)
		}
	}
	for _, goal := range []string{check.GoalRetried, check.GoalRejected, check.GoalOverdue, check.GoalExpired} {
		if r.Coverage()[goal] == 0 {
			t.Errorf("no run reached this state: %s", goal)
		}
	}
}

func TestSimulatedMaintenanceDay_Long(t *testing.T) {
	speedtest.Long(t)
	t.Parallel()
	scenario, err := FindScenario(faultMaintenance)
	if err != nil {
		t.Fatal(err)
	}
	r, err := Simulate(t.Context(), SimulationOptions{Folder: t.ArtifactDir(), Seed: 1, Seeds: 1, Mix: MixOptions{Scenario: scenario}})
	if err != nil {
		t.Fatal(err)
	}
	t.Log(r.String())
	for _, v := range r.Runs[0].Violations() {
		t.Errorf("go run ./chaos/cmd/chaos -simulate -scenario maintenance: %s", v)
	}
	if kinds, _ := r.Faults(); kinds[faultMaintenance] != 1 {
		t.Error("no day has passed")
	}
}

func TestCrashedSeedKeepsItsLog(t *testing.T) {
	program := filepath.Join(t.TempDir(), "worker")
	if err := os.WriteFile(program, []byte("#!/bin/sh\necho 'panic: on purpose'\nexit 2\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	r, err := Simulate(t.Context(), SimulationOptions{Program: program, Folder: t.TempDir(), Seed: 7, Seeds: 2})
	if err != nil || len(r.Runs) != 2 {
		t.Fatalf("Simulate with a crashing worker = %v, %v; want 2 runs, nil", r, err)
	}
	for i, run := range r.Runs {
		if run.Seed != uint64(7+i) || !slices.Equal(run.Violations(), []string{"exit code 2: panic: on purpose"}) {
			t.Errorf("seed %d has the violations %q", run.Seed, run.Violations())
		}
		if log, err := os.ReadFile(filepath.Join(run.Folder, "harness.log")); !strings.Contains(string(log), "on purpose") {
			t.Errorf("seed %d has the log %q: %v", run.Seed, log, err)
		}
	}
}
