package chaos

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"godwit/chaos/check"
)

// SimulatedRun is the outcome of one simulated chaos run.
type SimulatedRun struct {
	Seed uint64
	// Folder holds the history and the logs if the run failed.
	Folder string
	// CPU is the CPU time used by the run.
	CPU time.Duration
	// Err is set instead of Report if the run panicked, hung or was aborted.
	Report MixReport
	Err    error
}

// Violations returns the run's guarantee violations, or the error that aborted it.
func (r *SimulatedRun) Violations() []string {
	if r.Err != nil {
		return []string{r.Err.Error()}
	}
	return r.Report.Violations()
}

// Failed reports whether the run has violations.
func (r *SimulatedRun) Failed() bool { return len(r.Violations()) > 0 }

// SimulationReport is the result of [Simulate].
type SimulationReport struct {
	// Runs are ordered by seed.
	Runs []SimulatedRun
}

// Faults counts the injected faults by kind, across all runs.
func (r *SimulationReport) Faults() (byKind map[string]int, total int) {
	byKind = map[string]int{}
	for _, run := range r.Runs {
		for kind, n := range run.Report.Faults {
			byKind[kind] += n
			total += n
		}
	}
	return byKind, total
}

// Coverage returns the combined coverage of all runs.
func (r *SimulationReport) Coverage() check.Coverage {
	sum := check.Coverage{}
	for _, run := range r.Runs {
		sum.Add(run.Report.Coverage)
	}
	return sum
}

// Missed returns the coverage goals that the runs should have reached but did not. A goal is expected only after a
// minimum number of faults, counting only runs that enable all fault kinds and workloads.
func (r *SimulationReport) Missed() []string {
	faults := 0
	// Guarantees S9 (memory) and L11 (shard stability) are never checked, because simulated nodes share one process and
	// no seed injects a fault into all nodes.
	never := []string{"S9", "L11"}
	unjudged := append([]string{"L5", "L9", "L10"}, never...)
	for _, run := range r.Runs {
		o := run.Report.Options
		if len(o.Scenario.Kinds) > 0 {
			continue
		}
		for _, n := range run.Report.Faults {
			faults += n
		}
		if o.Permanent != "" {
			unjudged = never
		}
	}
	return r.Coverage().Missing(faults, unjudged...)
}

// String returns the human-readable report.
func (r *SimulationReport) String() string {
	var cpu, virtual time.Duration
	var failed, transfers int
	for _, run := range r.Runs {
		cpu += run.CPU
		virtual += run.Report.Took
		transfers += run.Report.Transfers
		if run.Failed() {
			failed++
		}
	}
	var b strings.Builder
	byKind, total := r.Faults()
	for _, kind := range slices.Sorted(maps.Keys(byKind)) {
		fmt.Fprintf(&b, "  %5d  %s\n", byKind[kind], kind)
	}
	b.WriteString(r.Coverage().String())
	for _, c := range check.All {
		fmt.Fprintf(&b, "  %s\n", r.outcome(c))
	}
	fmt.Fprintf(&b, "%d runs, %d failed: %d faults and %d transfers in %v of virtual time and %.1f s of CPU time, %.0f faults per CPU minute\n",
		len(r.Runs), failed, total, transfers, virtual.Round(time.Second), cpu.Seconds(), float64(total)/cpu.Minutes())
	return b.String()
}

// outcome returns the report line for one guarantee, combining the results of all runs.
func (r *SimulationReport) outcome(c check.Check) string {
	sum := check.Outcome{Check: c}
	judged := 0
	for _, run := range r.Runs {
		for _, v := range run.Report.Outcomes {
			if v.ID != c.ID {
				continue
			}
			sum.Violations = append(sum.Violations, v.Violations...)
			count, things, _ := strings.Cut(v.Judged, " ")
			if n, err := strconv.Atoi(count); err == nil {
				judged += n
				sum.Judged = fmt.Sprintf("%d %s", judged, things)
			}
		}
	}
	line := fmt.Sprintf("%-3s %-10s %s %s", c.ID, sum.State(), c.Promise, sum.Judged)
	if n := len(sum.Violations); n > 0 {
		line += fmt.Sprintf(", %d violations", n)
	}
	return line
}
