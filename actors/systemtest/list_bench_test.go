package systemtest

import (
	"fmt"
	"runtime"
	"testing"

	"golang.org/x/sync/errgroup"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/actors/internal/sharding/index"
	"godwit/internal/invariants/invariantstest"
	"godwit/storage/backend"
	"godwit/storage/state/recordlog"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// BenchmarkList reads pages of 100 from 1,000 and 100,000 idle transfers. The cost of a page must
// not depend on the total.
func BenchmarkList(b *testing.B) {
	invariantstest.TurnOff(b)
	for _, many := range []int{1000, 100_000} {
		sys := startWithIdleTransfers(b, many)
		for name, query := range map[string]actors.Query{
			"oldest":  {},
			"latest":  {Descending: true},
			"largest": {Order: index.BySize, Descending: true},
			"none":    {Statuses: []string{"FAILED"}},
			"label":   {Labels: map[string]string{"last": "true"}},
			"group":   {Group: "none"},
			"search":  {Search: "example/t999"},
		} {
			query.Limit = 100
			b.Run(fmt.Sprint(name, " of ", many), func(b *testing.B) {
				for b.Loop() {
					if _, err := sys.List(b.Context(), query); err != nil {
						b.Fatal(err)
					}
				}
			})
		}
		b.Run(fmt.Sprint("summary of ", many), func(b *testing.B) {
			for b.Loop() {
				if got, err := sys.Summary(b.Context()); err != nil || got.Transfers["IDLE"] != many {
					b.Fatalf("Summary = %+v, %v; want %d idle transfers, nil", got, err, many)
				}
			}
		})
	}
}

// startWithIdleTransfers starts a node with the given number of idle transfers. The last 200 have a
// label.
func startWithIdleTransfers(b *testing.B, many int) *actors.System {
	b.Helper()
	records, err := recordlog.Open(b.TempDir())
	if err != nil {
		b.Fatal(err)
	}
	sys, err := actors.Start(b.Context(), actors.Config{
		Node: "n1", Incarnation: "1", Records: records, Sealer: actorstest.Sealer{},
		Backends: actorstest.Backends(actorstest.NewSource(b, 1), map[string]backend.PartWriter{"file": actorstest.NewObjects(fileLimits())}),
	})
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(sys.Abandon)
	var group errgroup.Group
	group.SetLimit(256)
	for i := range many {
		group.Go(func() error {
			id := fmt.Sprintf("t%06d", i)
			spec, err := request.Normalize(request.Spec{
				ID: id, Direction: request.Download, Source: place.EndAt("https://origin.example/" + id), Destination: place.EndAt(Dest(id)), Size: int64(i),
			})
			if err != nil {
				return err
			}
			if i >= many-200 {
				spec.Labels = map[string]string{"last": "true"}
			}
			_, _, refused := sys.Create(b.Context(), spec, false)
			return refused
		})
	}
	if err := group.Wait(); err != nil {
		b.Fatal(err)
	}
	return sys
}

// BenchmarkMemory reports the bytes of memory per idle transfer.
func BenchmarkMemory(b *testing.B) {
	invariantstest.TurnOff(b)
	const many = 50_000
	for b.Loop() {
		before := inUse()
		sys := startWithIdleTransfers(b, many)
		b.ReportMetric(float64(inUse()-before)/many, "B/transfer")
		runtime.KeepAlive(sys)
	}
}

func inUse() uint64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapInuse + m.StackInuse
}
