//go:build integration

package scaleout

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"godwit/chaos/nodes"
	"godwit/internal/speedtest"
	"godwit/storage/backend/s3/s3test"
)

// simulated is a result with the traffic of an average node.
type simulated struct {
	Result
	messages, storeRequests int64
}

// simulate measures a case in virtual time.
func simulate(t *testing.T, c Case) (r simulated) {
	t.Helper()
	folder := speedtest.MemoryDir(t)
	t.Setenv("HOME", folder)
	t.Setenv("AWS_ACCESS_KEY_ID", s3test.AccessKey)
	t.Setenv("AWS_SECRET_ACCESS_KEY", s3test.SecretKey)
	t.Setenv("AWS_CA_BUNDLE", "")
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
		defer cancel()
		defer time.Sleep(2 * time.Minute) // for the timers of libraries
		simulation := nodes.NewSimulation(1, nodes.Tuning{})
		stage, err := Start(ctx, c, simulation, "", folder)
		if err != nil {
			t.Fatal(err)
		}
		defer stage.Close()
		before := simulation.Messages()
		if r.Result, err = stage.Measure(ctx); err != nil {
			t.Fatal(err)
		}
		r.messages = (simulation.Messages() - before) / int64(len(c.Rates))
		r.storeRequests = r.StoreRequests / int64(len(c.Rates))
	})
	t.Logf("%d nodes: %.1f s, ideal %.1f s, efficiency %.2f, %.3f times the bytes; per node %d messages and %d store requests",
		len(c.Rates), r.Took.Seconds(), r.Ideal.Seconds(), r.Efficiency(), r.Fetched, r.messages, r.storeRequests)
	return r
}

func wantEfficiency(t *testing.T, c Case, want float64) simulated {
	t.Helper()
	r := simulate(t, c)
	if r.Efficiency() < want || slices.Contains(r.Sent, 0) {
		t.Errorf("efficiency %.2f with the bytes %v on the nodes, want at least %.2f and bytes on all", r.Efficiency(), r.Sent, want)
	}
	if r.Fetched > 1.05 {
		t.Errorf("fetched %.2f times the bytes, want at most 1.05", r.Fetched)
	}
	return r
}

func TestUnevenNodesAndFiles(t *testing.T) {
	for _, c := range Uneven() {
		t.Run(c.Name, func(t *testing.T) { wantEfficiency(t, c, 1/1.3) })
	}
}

func TestEightNodes(t *testing.T) {
	for _, c := range EqualNodes(8) {
		t.Run(c.Name, func(t *testing.T) { wantEfficiency(t, c, 0.9) })
	}
}

func TestSixtyFourNodes_Long(t *testing.T) {
	speedtest.Long(t)
	few := EqualNodes(8)
	many := EqualNodes(64)
	cases := []struct {
		few, many                 Case
		efficiency, messageFactor float64
	}{
		{few[0], many[0], 0.85, 1.5},
		{few[1], many[1], 0.85, 1.5},
		{few[2], many[2], 0.8, 2.5}, // with two of these files in one shard, the efficiency would be at most 0.75
	}
	for _, c := range cases {
		t.Run(c.many.Name, func(t *testing.T) {
			wantTraffic(t, simulate(t, c.few), wantEfficiency(t, c.many, c.efficiency), c.messageFactor)
		})
	}
}

func wantTraffic(t *testing.T, few, many simulated, messageFactor float64) {
	t.Helper()
	// Traffic that depended on the number of nodes would be eight times as much.
	if float64(many.messages) > messageFactor*float64(few.messages) || 2*many.storeRequests > 3*few.storeRequests {
		t.Errorf("%d messages and %d store requests per node, want at most %.1f and 1.5 times the %d and %d of 8 nodes",
			many.messages, many.storeRequests, messageFactor, few.messages, few.storeRequests)
	}
}
