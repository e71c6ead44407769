package check

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"godwit/chaos/history"
)

// Goal is a cluster state that fault injection is meant to trigger. A passing run proves little unless it reaches these
// states.
type Goal struct {
	Name string
	// Within is how many random faults should be more than enough to reach the state. It is 0 if only a specific
	// scenario reaches it.
	Within int
	count  func(*view) int
}

// Names of the coverage goals for retries and record expiry.
const (
	GoalRetried  = "a retried group runs its task"
	GoalRejected = "the retry of a group is rejected"
	GoalOverdue  = "a group keeps a member beyond its retention"
	GoalExpired  = "the record of a member expires"
)

// Goals are the states that a batch of runs must reach.
var Goals = []Goal{
	{"a lease is revoked", 100, revocations},
	{"the reply to a conditional write is lost", 100, lostReplies},
	{"a running transfer is taken over", 100, takeoversIn("RUNNING")},
	{"a run has several batches", 100, dividedRuns},
	{"a node outlives its revoked lease", 1000, survivals},
	{"a batch is taken over while it copies", 1000, takeoversIn(history.BatchCopying)},
	{"a batch is taken over while it deletes", 1000, takeoversIn(history.BatchDeleting)},
	{"a file of a sync becomes a transfer", 1000, largeFiles},
	{"a source changes during a run", 1000, changesDuringRuns},
	{"a failed file holds back deletions", 1000, heldDeletions},
	{"an inbox is taken over between copy and removal", 1000, takeoversIn(history.SyncRemoving)},
	{"a file arrives under a name that was used before", 1000, reusedNames},
	{GoalRetried, 1000, successfulRetries},
	{GoalRejected, 1000, rejectedRetries},
	{GoalOverdue, 0, overdueMembers},
	{GoalExpired, 0, expiredMembers},
}

// Coverage counts how often runs reached each goal (keyed by name) and checked each guarantee (keyed by ID).
type Coverage map[string]int

// Reached returns the coverage of one run.
func Reached(h *history.History, outcomes []Outcome) Coverage {
	v := newView(h)
	c := Coverage{}
	for _, g := range Goals {
		c[g.Name] = g.count(v)
	}
	for _, outcome := range outcomes {
		if outcome.State() != NotJudged {
			c[outcome.ID] = 1
		}
	}
	return c
}

// Add merges in the coverage from another run.
func (c Coverage) Add(other Coverage) {
	for name, n := range other {
		c[name] += n
	}
}

// String formats the coverage with one line per goal.
func (c Coverage) String() string {
	var b strings.Builder
	for _, g := range Goals {
		fmt.Fprintf(&b, "  %5d  times %s\n", c[g.Name], g.Name)
	}
	return b.String()
}

// judgedWithin is the number of faults after which every guarantee must have been checked at least once.
const judgedWithin = 1000

// Missing returns the goals and guarantees that runs with this many faults should have covered but did not. Guarantees
// whose IDs are in exempt are ignored.
func (c Coverage) Missing(faults int, exempt ...string) []string {
	var missing []string
	for _, g := range Goals {
		if g.Within > 0 && faults >= g.Within && c[g.Name] == 0 {
			missing = append(missing, fmt.Sprintf("%d faults have never reached this state: %s", faults, g.Name))
		}
	}
	for _, promise := range All {
		if faults >= judgedWithin && c[promise.ID] == 0 && !slices.Contains(exempt, promise.ID) {
			missing = append(missing, fmt.Sprintf("%s was never judged in %d faults", promise.ID, faults))
		}
	}
	return missing
}

func count[T any](all []T, matches func(T) bool) (n int) {
	for _, one := range all {
		if matches(one) {
			n++
		}
	}
	return n
}

func revocations(v *view) (n int) {
	for _, writes := range v.leases {
		n += count(writes, func(e *history.Event) bool { return e.Store.Revoked })
	}
	return n
}

// survivals counts how often a process outlived the revocation of its lease and went on to acquire a new one.
func survivals(v *view) (n int) {
	for node, writes := range v.leases {
		for i := 1; i < len(writes); i++ {
			life := v.LifeAt(node, writes[i].At)
			if writes[i-1].Store.Revoked && writes[i].Node == node && life != nil && life.Start < v.firstWrite(writes[i-1]) {
				n++
			}
		}
	}
	return n
}

// firstWrite returns when the node incarnation named in the given lease first wrote its lease.
func (v *view) firstWrite(lease *history.Event) (at time.Duration) {
	for _, e := range v.leases[idOf(lease.Store.Key)] {
		if e.Store.Incarnation == lease.Store.Incarnation {
			return e.At
		}
	}
	return 0
}

func lostReplies(v *view) int {
	return count(v.Stores, func(e *history.Event) bool {
		s := e.Store
		return s.Record && s.IfMatch != "" && s.Executed() && s.Told/100 != 2
	})
}

// takeoversIn returns a function that counts failovers in the given phase: records that were taken over from a node
// that had not released its lease.
func takeoversIn(phase string) func(*view) int {
	return func(v *view) (n int) {
		for _, writes := range v.written {
			for i := 1; i < len(writes); i++ {
				before := writes[i-1].Store
				if before.Phase != phase || writes[i].Store.Epoch <= before.Epoch {
					continue
				}
				end := v.endOf(before.Incarnation)
				if end != nil && end.At < writes[i].End && (end.Store.Revoked || !end.Store.Released) {
					n++
				}
			}
		}
		return n
	}
}

func dividedRuns(v *view) (n int) {
	batches := map[string]int{}
	for _, writes := range v.written {
		if s := writes[0].Store; s.Phase == history.BatchCopying {
			batches[s.Run]++
			if batches[s.Run] == 2 {
				n++
			}
		}
	}
	return n
}

func largeFiles(v *view) (n int) {
	for key, writes := range v.written {
		if strings.Contains(idOf(key), "sync.") {
			n += count(writes, func(e *history.Event) bool { return e.Store.Phase == "COMPLETED" })
		}
	}
	return n
}

func changesDuringRuns(v *view) int {
	return count(v.rounds, func(r *round) bool { return len(r.changes) > 1 })
}

func heldDeletions(v *view) int {
	return count(v.rounds, func(r *round) bool {
		isLeft := func(path string) bool { return r.source[path] == 0 && r.foreign[path] == 0 }
		return r.Status == "INCOMPLETE" && slices.ContainsFunc(sortedKeys(r.Files), isLeft)
	})
}
