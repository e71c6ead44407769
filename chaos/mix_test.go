//go:build integration

package chaos

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/chaos/nodes"
	"godwit/chaos/proxy"
	"godwit/internal/speedtest"
)

// TestMix_Long injects every fault into a cluster under every kind of load. It runs on any machine, and
// skips the nemeses that need partitions or versitygw if those are unavailable.
func TestMix_Long(t *testing.T) {
	speedtest.Long(t)
	r, err := RunMix(t.Context(), MixOptions{
		Binary: binary(t), Folder: t.TempDir(), Seed: 1, Duration: time.Minute, Pause: 600 * time.Millisecond, Transfers: 10, Size: 8 * mib, Logf: t.Logf,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Log(r.String())
	for _, v := range r.Violations() {
		t.Errorf("the run broke a promise: %v", v)
	}
	if r.Kills == 0 || r.Verified == 0 || len(r.Faults) < 3 {
		t.Error("nothing was judged")
	}
}

// TestRollingUpgrade_Long replaces the last release with this version, one node after another, under load.
func TestRollingUpgrade_Long(t *testing.T) {
	speedtest.Long(t)
	old, err := nodes.BuildCommit(t.Context(), t.TempDir(), nodes.LastRelease)
	if errors.Is(err, nodes.ErrNoHistory) {
		t.Skip(err)
	} else if err != nil {
		t.Fatal(err)
	}
	r, err := RunMix(t.Context(), MixOptions{
		Binary: binary(t), OldBinary: old, Scenario: Scenario{Name: faultUpgrade, Kinds: []string{faultUpgrade}}, Folder: t.TempDir(),
		Store: "memory", NearStore: true, Seed: 1, Duration: 12 * time.Second, Pause: time.Second, Transfers: 10, Size: 8 * mib, Logf: t.Logf,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Log(r.String())
	for _, v := range r.Violations() {
		t.Errorf("the upgrade broke a promise: %v", v)
	}
	if r.Faults[faultUpgrade] == 0 || r.Verified == 0 {
		t.Error("nothing was judged")
	}
}

// TestNemeses checks that the tables of faults and scenarios are consistent.
func TestNemeses(t *testing.T) {
	kinds := map[string]bool{}
	for _, n := range slices.Concat(Nemeses, databaseNemeses, rollbackNemeses) {
		if n.Kind == "" || n.About == "" || n.Weight <= 0 || n.Plan == nil || kinds[n.Kind] {
			t.Errorf("%q is not complete, or there are two", n.Kind)
		}
		kinds[n.Kind] = true
	}
	for _, s := range Scenarios {
		m := &mix{opts: MixOptions{Store: "s3", Nodes: 3, Size: 16 * mib, Scenario: s, OldBinary: "old", Secured: true}, links: new(nodes.Network), machines: new(nodes.Network), proxy: new(proxy.Proxy), database: new(mixDatabase), replica: new(mixReplica)}
		for _, kind := range s.Kinds {
			if !slices.ContainsFunc(m.able(), func(n Nemesis) bool { return n.Kind == kind || strings.HasPrefix(n.Kind, kind+".") }) {
				t.Errorf("%s wants %s, which is no fault", s.Name, kind)
			}
		}
	}
	// Without any optional feature, faults of processes, origins and receivers are still possible.
	bare := (&mix{opts: MixOptions{Store: "dir", Nodes: 1}}).able()
	if len(bare) < 10 || slices.ContainsFunc(bare, func(n Nemesis) bool { return n.Needs&^needProcesses != 0 }) {
		t.Errorf("%d nemeses strike without anything", len(bare))
	}
}

// TestMaintenanceDay_Long lets one maintenance day pass over real processes.
func TestMaintenanceDay_Long(t *testing.T) {
	speedtest.Long(t)
	scenario, err := FindScenario(faultMaintenance)
	if err != nil {
		t.Fatal(err)
	}
	r, err := RunMix(t.Context(), MixOptions{
		Binary: binary(t), Scenario: scenario, Folder: t.TempDir(), Driver: nodes.Loopback{},
		Store: "memory", NearStore: true, Seed: 1, Faults: 1, Pause: time.Second, Transfers: 4, Size: 4 * mib, Logf: t.Logf,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Log(r.String())
	for _, v := range r.Violations() {
		t.Errorf("the maintenance broke a promise: %v", v)
	}
	if r.Faults[faultMaintenance] != 1 {
		t.Error("no day has passed")
	}
}
