//go:build integration

package helm_test

import (
	"fmt"
	"strings"
	"testing"

	"godwit/node/config"
)

func TestChartRefusesTheBudgetsThatANodeRefuses(t *testing.T) {
	const mib = 1 << 20
	for _, tc := range []struct {
		budget, limit string
		bytes         config.ByteSize
	}{
		{"2G", "512Mi", 512 * mib},
		{"300M", fmt.Sprint(int64(300*mib + config.BaseMemory)), 300*mib + config.BaseMemory},
		{"300M", fmt.Sprint(int64(300*mib + config.BaseMemory - 1)), 300*mib + config.BaseMemory - 1},
		{"1.25GiB", "1.5Gi", 1536 * mib},
		{"900m", "1G", 1_000_000_000},
		{config.DefaultMemoryBudget.String(), "128Mi", 128 * mib},
		{config.MinMemoryBudget.String(), "64Mi", 64 * mib},
		{"17M", "64Mi", 64 * mib},
		{"2G", "null", 0},
	} {
		cfg := config.Config{DataDir: t.TempDir(), Memory: config.Memory{Limit: tc.bytes}}
		if err := cfg.MemoryBudget.Set(tc.budget); err != nil {
			t.Fatal(err)
		}
		_, refusal := cfg.Validate()
		_, trouble, err := helm(t, "template", "trial", "godwit", "--kube-version", kubeVersion, "--values", "godwit/ci/minimal-values.yaml",
			"--set", "config.memory-budget="+tc.budget, "--set", "resources.limits.memory="+tc.limit)
		if (err != nil) != (refusal != nil) || (err != nil && !strings.Contains(trouble, "does not fit")) {
			t.Errorf("a budget of %s within %s: the chart says %q, and a node %v", tc.budget, tc.limit, trouble, refusal)
		}
	}
}
