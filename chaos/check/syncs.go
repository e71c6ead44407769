package check

import (
	"maps"
	"slices"
	"strings"
	"time"

	"godwit/chaos/history"
)

// tree holds the files that the harness wrote to a sync's source and destination up to a point in time.
type tree struct {
	// prefix is the destination's key prefix; see [history.Change].
	prefix string
	// source, foreign and failing map paths to versions. Source files that cannot be copied are in failing instead of
	// source.
	source, foreign, failing map[string]int
}

// treeAt replays the changes to a sync's files that started before the given time.
func (v *view) treeAt(sync string, at time.Duration) tree {
	t := tree{source: map[string]int{}, foreign: map[string]int{}, failing: map[string]int{}}
	for _, e := range v.Changes {
		c := e.Change
		if c.Sync != sync || e.At >= at {
			continue
		}
		t.prefix = c.Prefix
		for _, path := range c.Written {
			t.source[path] = c.Version
		}
		for _, path := range c.Failing {
			t.failing[path] = c.Version
		}
		for _, path := range c.Foreign {
			t.foreign[path] = c.Version
		}
		for _, path := range c.Removed {
			delete(t.source, path)
			delete(t.failing, path)
		}
	}
	return t
}

// round is an observed run of a sync.
type round struct {
	*history.Sync
	tree
	at time.Duration
	// before is the previous observation of the sync. For the first observation, it has run number 0 and no files.
	before *history.Sync
	// changes lists the file changes between the two observations.
	changes []*history.Change
	// revived holds the paths of files that were created by a write request that arrived late. Such a request can bring
	// back a file that has since been deleted, and a conditional write cannot prevent that.
	revived map[string]bool
	// rolledBack is set if the state store was rolled back since the previous observation.
	rolledBack bool
}

func (v *view) syncRounds() []*round {
	var all []*round
	last := map[string]*round{}
	for _, e := range v.Syncs {
		r := &round{
			Sync:    e.Sync,
			tree:    v.treeAt(e.Sync.ID, e.At),
			at:      e.At,
			before:  &history.Sync{},
			revived: map[string]bool{},
		}
		var since time.Duration
		if previous := last[r.ID]; previous != nil {
			r.before = previous.Sync
			since = previous.at
		}
		r.rolledBack = v.rolledBack(since, r.at)
		for _, c := range v.Changes {
			if c.Change.Sync == r.ID && since <= c.At && c.At < r.at {
				r.changes = append(r.changes, c.Change)
			}
		}
		for _, w := range v.Stores {
			path, ok := r.pathOf(w.Store)
			if ok && w.At <= e.Until() && w.Store.IfNoneMatch != "" && w.Store.Executed() && v.delayed(w) {
				r.revived[path] = true
			}
		}
		last[r.ID] = r
		all = append(all, r)
	}
	return all
}

// pathOf returns the destination path that a store request refers to.
func (t *tree) pathOf(s *history.Store) (path string, ok bool) {
	if t.prefix == "" || s.Record {
		return "", false
	}
	return strings.CutPrefix(s.Key, t.prefix)
}

// ended reports whether the run processed all files.
func (r *round) ended() bool { return r.Status == "COMPLETED" || r.Status == "INCOMPLETE" }

// alone reports whether all changes at the destination can be attributed to this run: it is the only run since the
// previous observation, and the source did not change while it ran.
func (r *round) alone() bool { return r.Run == r.before.Run+1 && len(r.changes) == 1 }

// deleted returns the files removed from the destination since the previous observation.
func (r *round) deleted() []string {
	return slices.DeleteFunc(sortedKeys(r.before.Files), func(path string) bool { return r.Files[path] != 0 })
}

// mirrored checks guarantee S11: after a completed sync run, the destination matches the source as of the time the run
// was requested. A failing file does not prevent other files from being copied.
func mirrored(v *view) Result {
	var r Result
	judged := 0
	for _, run := range v.rounds {
		if !run.ended() {
			continue
		}
		judged++
		for _, path := range sortedKeys(run.source) {
			if got, want := run.Files[path], run.source[path]; got != want {
				r.violate(run.at, run.ID, "run %d is %s, and %q has version %d instead of %d", run.Run, run.Status, path, got, want)
			}
		}
		for _, path := range sortedKeys(run.failing) {
			if run.Status == "COMPLETED" || run.Files[path] != 0 {
				r.violate(run.at, run.ID, "run %d has accepted %q, which does not have its checksum", run.Run, path)
			}
		}
		for _, path := range sortedKeys(run.Files) {
			if run.Status == "COMPLETED" && run.source[path] == 0 && run.foreign[path] == 0 && !run.revived[path] && !v.forgotten(run.ID, path, run.Files[path]) {
				r.violate(run.at, run.ID, "run %d is COMPLETED, and has kept %q, which its source lacks", run.Run, path)
			}
		}
	}
	return r.of(judged, "runs")
}

// deletedOnEvidence checks guarantee S12: a sync deletes only its own copies of removed source files, and deletes
// nothing if a file failed.
func deletedOnEvidence(v *view) Result {
	var r Result
	for _, run := range v.rounds {
		for _, path := range sortedKeys(run.foreign) {
			if run.Files[path] != run.foreign[path] {
				r.violate(run.at, run.ID, "%q, a file of another program, is gone or changed after run %d", path, run.Run)
			}
		}
		for _, path := range run.deleted() {
			switch {
			case run.source[path] != 0:
				r.violate(run.at, run.ID, "%q is gone after run %d, although the source has it", path, run.Run)
			case len(run.failing) > 0 && run.alone():
				r.violate(run.at, run.ID, "run %d has deleted %q, although a file has failed", run.Run, path)
			}
		}
	}
	// Check the store requests too, because the next run would hide a wrong deletion by copying the file again.
	for sync, t := range v.finalTrees() {
		for _, e := range v.Stores {
			path, ok := t.pathOf(e.Store)
			if ok && e.Store.Op == "delete" && e.Store.Executed() && v.treeAt(sync, e.End).source[path] != 0 {
				r.violate(e.At, sync, "%s has deleted %q, although the source has it", e.Node, path)
			}
		}
	}
	return r.of(len(v.rounds), "runs")
}

// finalTrees returns the tree of each sync at the end of the history.
func (v *view) finalTrees() map[string]tree {
	all := map[string]tree{}
	for _, run := range v.rounds {
		all[run.ID] = run.tree
	}
	return all
}

// neverOlder checks guarantee S13: a sync never overwrites a file with an older version, and all its writes are
// conditional.
func neverOlder(v *view) Result {
	var r Result
	for _, run := range v.rounds {
		for _, path := range sortedKeys(run.Files) {
			now := run.Files[path]
			before := run.before.Files[path]
			if now < before && !run.revived[path] {
				r.violate(run.at, run.ID, "%q has version %d after run %d, and had %d before", path, now, run.Run, before)
			}
		}
	}
	for sync, t := range v.finalTrees() {
		for _, e := range v.Stores {
			s := e.Store
			path, ok := t.pathOf(s)
			if ok && (s.Op == "put" || s.Op == "delete") && s.Executed() && s.IfMatch+s.IfNoneMatch+s.IfSource == "" {
				r.violate(e.At, sync, "%s has sent a %s of %q without a condition", e.Node, s.Op, path)
			}
		}
	}
	return r.of(len(v.rounds), "runs")
}

// countsRight checks guarantee S14: a run's file counts match the changes that it made. Runs that overlap other runs or
// source changes are skipped, because their effect on the destination cannot be isolated.
func countsRight(v *view) Result {
	var r Result
	judged := 0
	for _, run := range v.rounds {
		if !run.ended() || !run.alone() || run.hasRevivedFile() || run.rolledBack {
			continue
		}
		judged++
		want := history.Counts{Deleted: len(run.deleted()), Failed: len(run.failing), Extra: len(run.foreign)}
		for path, version := range run.source {
			switch run.before.Files[path] {
			case 0:
				want.New++
			case version:
				want.Unchanged++
			default:
				want.Changed++
			}
		}
		if run.Counts != want {
			r.violate(run.at, run.ID, "run %d counts %+v instead of %+v", run.Run, run.Counts, want)
		}
	}
	return r.of(judged, "runs")
}

// hasRevivedFile reports whether a delayed request may have changed which files the run had to copy or delete.
func (r *round) hasRevivedFile() bool {
	for path := range r.revived {
		if r.Files[path] != 0 && r.before.Files[path] != r.source[path] {
			return true
		}
	}
	return false
}

// runOf identifies a sync run. If the run is reported in several webhook events, part identifies one of them.
type runOf struct {
	sync         string
	number, part int
}

// oneEventPerRun checks guarantee S15: a receiver that deduplicates by webhook ID is notified of each run once.
func oneEventPerRun(v *view) Result {
	var r Result
	ids := map[runOf]string{}
	for _, run := range v.rounds {
		if run.ended() {
			ids[runOf{run.ID, run.Run, 0}] = run.Task
		}
	}
	runs := map[string]runOf{}
	ends := map[string]string{}
	judged := 0
	for _, e := range v.Deliveries {
		d := e.Delivery
		if d.Run == 0 {
			continue
		}
		judged++
		run := runOf{d.Group, d.Run, d.Part}
		if d.Wrong != "" {
			r.violate(e.At, d.Group, "the event of run %d: %s", d.Run, d.Wrong)
		}
		if id, known := ids[run]; known && id != d.Webhook && !v.rolledBack(0, v.End()) {
			r.violate(e.At, d.Group, "run %d has the event ids %s and %s", d.Run, id, d.Webhook)
		}
		if other, used := runs[d.Webhook]; used && other != run {
			r.violate(e.At, d.Group, "run %d has the event id of run %d of %s", d.Run, other.number, other.sync)
		}
		if end, used := ends[d.Webhook]; used && end != d.Finished && d.Part == 0 {
			r.violate(e.At, d.Group, "two ends of run %d have the event id %s", d.Run, d.Webhook)
		}
		ends[d.Webhook] = d.Finished
		ids[run] = d.Webhook
		runs[d.Webhook] = run
	}
	return r.of(judged, "deliveries")
}

// runsEnd checks guarantee L6: every sync run finishes and is reported, and fails only if a file cannot be copied.
func runsEnd(v *view) Result {
	reported := map[runOf]bool{}
	for _, e := range v.Deliveries {
		if d := e.Delivery; d.Reply != "refused" {
			reported[runOf{d.Group, d.Run, d.Part}] = true
		}
	}
	var r Result
	for _, run := range v.rounds {
		switch {
		case !run.ended(), run.Status == "INCOMPLETE" && len(run.failing) == 0:
			r.violate(run.at, run.ID, "run %d is %s: %s", run.Run, run.Status, run.Reason)
		case !reported[runOf{run.ID, run.Run, 0}]:
			r.violate(run.at, run.ID, "the receiver has taken no event of run %d", run.Run)
		}
	}
	return r.of(len(v.rounds), "runs")
}

// namespacesApart checks guarantee S16: a namespace can read and modify only its own jobs. All namespaces use the same
// IDs, so a request that reaches the wrong record also violates the guarantees for that record.
func namespacesApart(v *view) Result {
	var r Result
	for _, e := range v.Accesses {
		if a := e.Access; a.Of != a.Namespace {
			r.violate(e.At, a.Namespace, "it was shown %s of the namespace %s", a.What, a.Of)
		}
	}
	return r.of(len(v.Accesses), "transfers and syncs that were shown")
}

func sortedKeys(files map[string]int) []string { return slices.Sorted(maps.Keys(files)) }
