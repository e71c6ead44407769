package chaos

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"godwit/chaos/check"
	"godwit/chaos/history"
)

// MixReport is the result of a chaos run.
type MixReport struct {
	Options MixOptions
	Took    time.Duration
	// Transfers is the number of requested transfers, and Ended counts them by outcome. Verified is
	// the number of results that were read in full, and Bytes is their total size.
	Transfers, Verified int
	Ended               map[string]int
	Bytes               int64
	Groups              int
	// Faults counts the faults by kind. Kills counts the processes that were killed.
	Faults   map[string]int
	Kills    int
	Measures []check.Measure
	Outcomes []check.Outcome
	Coverage check.Coverage
}

// judge checks the recorded history against the guarantees.
func (m *mix) judge() (MixReport, error) {
	r := MixReport{
		Options:   m.opts,
		Took:      time.Since(m.began),
		Transfers: m.load.sum,
		Verified:  m.load.verified,
		Bytes:     m.load.bytes,
		Ended:     map[string]int{},
		Groups:    len(m.load.sets),
		Faults:    m.faults,
		Kills:     m.kills,
	}
	for status, n := range m.load.ended {
		r.Ended[status.String()] += n
	}
	for _, n := range m.c.Nodes() {
		for _, line := range slices.DeleteFunc(n.Complaints(), m.replica.explains) {
			m.rec.Add(history.Event{
				Node:    n.Name,
				Finding: &history.Finding{Text: fmt.Sprintf("it complains: %.500s", line)},
			})
		}
	}
	if m.database != nil {
		if err := m.recordDatabaseWrites(); err != nil {
			return r, err
		}
	}
	h, err := m.rec.Close()
	if err != nil {
		return r, err
	}
	r.Outcomes = check.Judge(h)
	r.Coverage = check.Reached(h, r.Outcomes)
	r.Measures = check.Measures(h)
	return r, nil
}

// Violations returns a description of each guarantee violation that was found.
func (r *MixReport) Violations() (all []string) {
	for _, v := range r.Outcomes {
		for _, one := range v.Violations {
			all = append(all, fmt.Sprintf("%s at %.1f s: %v", v.ID, one.At.Seconds(), one))
		}
	}
	return all
}

// shownViolations is the number of violations that the text report shows per guarantee.
const shownViolations = 5

// String returns the human-readable report.
func (r *MixReport) String() string {
	var b strings.Builder
	total := 0
	for _, n := range r.Faults {
		total += n
	}
	fmt.Fprintf(&b, "%s, %d nodes, store %s, seed %d: %d faults, %d processes killed, in %.0f s\n",
		r.Options.Scenario.Name, r.Options.Nodes, r.Options.Store, r.Options.Seed, total, r.Kills, r.Took.Seconds())
	fmt.Fprintf(&b, "  %d transfers %v, %d results verified with %d MiB, %d completion groups\n",
		r.Transfers, r.Ended, r.Verified, r.Bytes/mib, r.Groups)
	for _, kind := range slices.Sorted(maps.Keys(r.Faults)) {
		fmt.Fprintf(&b, "  %5d  %s\n", r.Faults[kind], kind)
	}
	for _, m := range r.Measures {
		sorted := slices.Sorted(slices.Values(m.Values))
		n := len(sorted)
		fmt.Fprintf(&b, "  %s, %s: p50 %.2f, p95 %.2f, max %.2f (n=%d)\n", m.Name, m.Unit, sorted[(n-1)/2], sorted[(n*95+99)/100-1], sorted[n-1], n)
	}
	b.WriteString(r.Coverage.String())
	for _, v := range r.Outcomes {
		fmt.Fprintf(&b, "  %-3s %-10s %s %s\n", v.ID, v.State(), v.Promise, v.Judged)
		for _, one := range v.Violations[:min(len(v.Violations), shownViolations)] {
			fmt.Fprintf(&b, "       VIOLATION at %.1f s: %.600v\n", one.At.Seconds(), one)
		}
		if more := len(v.Violations) - shownViolations; more > 0 {
			fmt.Fprintf(&b, "       and %d more\n", more)
		}
	}
	return b.String()
}
