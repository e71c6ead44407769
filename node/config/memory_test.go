package config

import (
	"fmt"
	"math"
	"os"
	"strings"
	"testing"
)

const mib = 1 << 20

func TestBudgetFitsTheMemoryLimit(t *testing.T) {
	const refused = 0
	for _, tc := range []struct{ limit, stated, want ByteSize }{
		{0, 0, 256 * mib},
		{0, 8192 * mib, 8192 * mib},
		{356 * mib, 0, 256 * mib},
		{256 * mib, 0, 117 * mib},
		{256 * mib, 256 * mib, 117 * mib},
		{64 * mib, 0, 16 * mib},
		{64 * mib, 16 * mib, 16 * mib},
		{64 * mib, 17 * mib, refused},
		{512 * mib, 412 * mib, 412 * mib},
		{512 * mib, 413 * mib, refused},
	} {
		cfg, err := Config{DataDir: t.TempDir(), MemoryBudget: tc.stated, Memory: Memory{Limit: tc.limit}}.Validate()
		if got := cfg.Buffers(); got != tc.want || (err != nil) != (tc.want == refused) {
			t.Errorf("a budget of %s within %s gives %s, %v; want %s", tc.stated, tc.limit, got, err, tc.want)
		}
	}
}

func TestDefaultBudgetFollowsTheMachine(t *testing.T) {
	for _, tc := range []struct {
		memory       Memory
		stated, want ByteSize
	}{
		{Memory{Machine: 64 * mib}, 0, 16 * mib},
		{Memory{Machine: 256 * mib}, 0, 31 * mib},
		{Memory{Machine: 256 * mib}, 100 * mib, 100 * mib},
		{Memory{Machine: 512 * mib, Limit: 400 * mib}, 0, 82 * mib},
		{Memory{Machine: 1380 * mib}, 0, 256 * mib},
		{Memory{Machine: 65536 * mib}, 0, 256 * mib},
		{Memory{Machine: 65536 * mib, Limit: 256 * mib}, 0, 117 * mib},
	} {
		cfg, err := Config{DataDir: t.TempDir(), MemoryBudget: tc.stated, Memory: tc.memory}.Validate()
		if got := cfg.Buffers(); got != tc.want || err != nil {
			t.Errorf("a budget of %s with %+v gives %s, %v; want %s", tc.stated, tc.memory, got, err, tc.want)
		}
	}
}

func TestMaxHistory(t *testing.T) {
	for memory, want := range map[Memory]ByteSize{
		{}:                                      math.MaxInt,
		{Limit: 512 * mib, Machine: 4096 * mib}: 156 * mib / MemoryPerEnded,
		{Limit: 256 * mib}:                      39 * mib / MemoryPerEnded,
		{Limit: 356 * mib}:                      minHistory,
		{Machine: 1024 * mib}:                   370 * mib / MemoryPerEnded,
	} {
		cfg := Config{MemoryBudget: DefaultMemoryBudget, Memory: memory}
		if got := cfg.MaxHistory(); got != int(want) {
			t.Errorf("%+v holds %d ended transfers, want %d", memory, got, want)
		}
	}
}

func TestManualHasTheFormulas(t *testing.T) {
	manual, err := os.ReadFile("../../docs/sizing.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, formula := range []string{
		fmt.Sprintf("memory = %d MiB + memory budget + %g KiB × waiting transfers + %d bytes × ended transfers",
			BaseMemory/mib, float64(MemoryPerQueued)/1024, MemoryPerEnded),
		fmt.Sprintf("disk = %g KiB × (waiting transfers + ended transfers)", float64(DiskPerTransfer)/1024),
	} {
		if !strings.Contains(string(manual), formula) {
			t.Errorf("docs/sizing.md lacks %q", formula)
		}
	}
}

func TestLargestPart(t *testing.T) {
	for memory, want := range map[Memory]ByteSize{
		{}:                                       256 * mib,
		{Machine: 512 * mib}:                     256 * mib,
		{Machine: 10340 * mib}:                   5120 * mib,
		{Machine: 10340 * mib, Limit: 900 * mib}: 400 * mib,
	} {
		cfg := Config{MemoryBudget: DefaultMemoryBudget, Memory: memory}
		if got := cfg.LargestPart(); got != want {
			t.Errorf("%+v: got %s, want %s", memory, got, want)
		}
	}
}
