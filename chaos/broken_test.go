//go:build integration

package chaos

import (
	"errors"
	"slices"
	"testing"

	"godwit/chaos/nodes"
	"godwit/internal/speedtest"
)

// wantHeld reports all violations, and each of the given promises that was not judged.
func wantHeld(t *testing.T, r MixReport, promises ...string) {
	t.Helper()
	t.Log(r.String())
	for _, v := range r.Violations() {
		t.Errorf("the run broke a promise: %v", v)
	}
	for _, id := range promises {
		if r.Coverage[id] == 0 {
			t.Errorf("the run did not judge %s", id)
		}
	}
}

// sampleOfBrokenNemeses omits wrong clocks: processes cannot have them, and on all nodes they would agree.
func sampleOfBrokenNemeses() []Nemesis {
	withoutClocks := slices.DeleteFunc(slices.Clone(brokenNemeses), func(n Nemesis) bool { return n.Needs&needClocks != 0 })
	return speedtest.SampleOf(withoutClocks, 2)
}

// TestBrokenNode_Long breaks one of three processes under transfers, syncs and an inbox.
func TestBrokenNode_Long(t *testing.T) {
	speedtest.Long(t)
	for _, n := range sampleOfBrokenNemeses() {
		t.Run(n.Kind, func(t *testing.T) {
			t.Parallel()
			o := brokenForGood(n.Kind)
			o.Driver = breakableNetwork(t, o.Nodes)
			o.Binary = binary(t)
			o.Folder = t.ArtifactDir()
			o.Store = "memory"
			o.Seed = 6 // its inbox moves objects into the share
			o.Size = 256 << 10
			o.Rate = o.Size / 12
			o.PartSize = o.Size / 4
			o.Logf = t.Logf
			r, err := RunMix(t.Context(), o)
			if err != nil {
				t.Fatal(err)
			}
			wantHeld(t, r, "S2", "S11", "S19", "L9", "L10")
		})
	}
}

// breakableNetwork skips the test unless it can give nodes their own networks and mounts.
func breakableNetwork(t *testing.T, size int) *nodes.Network {
	t.Helper()
	network, err := nodes.NewNetwork(t.Context(), size)
	if errors.Is(err, nodes.ErrNoNetwork) {
		t.Skip(err)
	} else if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(network.Close)
	if err := network.CanBreak(); err != nil {
		t.Skip(err)
	}
	return network
}

// TestAllNodesBroken_Long gives all simulated nodes the same fault for ten minutes.
func TestAllNodesBroken_Long(t *testing.T) {
	speedtest.Long(t)
	for _, n := range sampleOfBrokenNemeses() {
		t.Run(n.Kind, func(t *testing.T) {
			t.Parallel()
			o := brokenMix(n.Kind)
			o.Everywhere = n.Kind
			o.Secured = n.Needs&needSecured != 0
			o.Transfers = 4
			o.Size = 64 << 10
			o.Rate = 1 << 10
			r, err := Simulate(t.Context(), SimulationOptions{Folder: t.ArtifactDir(), Seed: 1, Mix: o})
			if err != nil {
				t.Fatal(err)
			}
			if err := r.Runs[0].Err; err != nil {
				t.Fatal(err)
			}
			wantHeld(t, r.Runs[0].Report, "L11")
		})
	}
}

// TestOrdinaryDays lets each ordinary day pass in a simulated cluster.
func TestOrdinaryDays(t *testing.T) {
	for _, n := range ordinaryNemeses {
		if n.Needs&needProcesses != 0 {
			continue
		}
		t.Run(n.Kind, func(t *testing.T) {
			t.Parallel()
			o := brokenMix(n.Kind)
			o.Secured = n.Needs&needSecured != 0
			o.Transfers = 4
			o.Size = 64 << 10
			r, err := Simulate(t.Context(), SimulationOptions{Folder: t.ArtifactDir(), Seed: 1, Mix: o})
			if err != nil {
				t.Fatal(err)
			}
			if err := r.Runs[0].Err; err != nil {
				t.Fatal(err)
			}
			wantHeld(t, r.Runs[0].Report, "L12")
		})
	}
}
