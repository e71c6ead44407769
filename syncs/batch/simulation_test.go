package batch

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"godwit/syncs/plan"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// tester is a *testing.T or a *rapid.T.
type tester interface {
	Logf(format string, args ...any)
	Fatalf(format string, args ...any)
}

// transferPhase is what the simulation knows of a transfer.
type transferPhase string

const (
	active   transferPhase = "active"
	paused   transferPhase = "paused"
	finished transferPhase = "finished"
)

// simulation has everything around a batch. It executes effects, and fails the test if one of them
// breaks a promise of the package.
type simulation struct {
	t    tester
	now  time.Time
	plan []plan.Entry
	// request is the record with which the sync creates the batch.
	request Record

	// These fields survive a crash. writes counts the changes of stored.
	stored    *Record
	writes    int
	transfers map[string]transferPhase
	pages     map[string][]plan.Entry
	// outcomes counts the outcomes, to tell them apart.
	outcomes int

	process
}

// process is what a crash ends.
type process struct {
	state State
	// pending has the effects that wait for writing, which is a Persist or a Remove, or nil.
	// written is the record that it stores.
	pending []Effect
	writing Effect
	written *Record
	// decided has the entries with an outcome that this process knows, by path.
	decided map[string]plan.Entry

	step Effect
	// slot is "", "requested" or "granted". small has the entries that CopySmall has yet to report.
	slot                        string
	small                       *CopySmall
	large                       map[int]CopyLarge
	stopLarge                   map[int]bool
	stopSmall, interrupted, ask bool
	wake                        time.Time
}

// newSimulation returns a simulation whose page has an entry for each action.
func newSimulation(t tester, spec plan.Spec, deletes bool, actions ...plan.Action) *simulation {
	spec.Name = "s"
	w := &simulation{
		t:         t,
		now:       time.Unix(1_800_000_000, 0),
		transfers: map[string]transferPhase{},
		pages:     map[string][]plan.Entry{},
	}
	for i, action := range actions {
		source := &content.Version{Size: int64(100 + i)}
		w.plan = append(w.plan, plan.Entry{Path: fmt.Sprintf("f%03d", i), Action: action, Source: source})
	}
	w.request = Record{ID: "b", Spec: &spec, Run: 1, Deletes: deletes, Plan: w.put(w.plan)}
	w.restart()
	return w
}

func count(entries []plan.Entry) (counts plan.Counts) {
	for i := range entries {
		counts.Count(&entries[i], 1)
	}
	return counts
}

func (w *simulation) put(entries []plan.Entry) plan.PageRef {
	name := fmt.Sprint("page", len(w.pages))
	w.pages[name] = slices.Clone(entries)
	return plan.PageRef{Name: name, Counts: count(entries)}
}

func cloneRecord(r Record) *Record {
	r.Finished = slices.Clone(r.Finished)
	r.Transfers = slices.Clone(r.Transfers)
	return &r
}

func (w *simulation) restart() {
	w.process = process{
		decided:   map[string]plan.Entry{},
		large:     map[int]CopyLarge{},
		stopLarge: map[int]bool{},
	}
}

// crash loads the batch again. A write in progress may have taken effect.
func (w *simulation) crash(written, held bool) {
	w.t.Logf("crash")
	if w.writing != nil && written {
		w.store()
	}
	w.restart()
	if w.stored == nil {
		return
	}
	for _, e := range w.stored.Finished {
		w.decided[e.Path] = e
	}
	if held {
		w.pause(slices.Collect(maps.Keys(w.transfers)))
	}
	w.apply(Recovered{Record: *cloneRecord(*w.stored), Held: held})
}

func (w *simulation) apply(ev Event) *errcode.Error {
	state, effects, err := Apply(w.state, ev, Context{Now: w.now, Random: 0.5})
	w.t.Logf("%T: %d effects, %v", ev, len(effects), err)
	w.state = state
	w.pending = append(w.pending, effects...)
	w.executePending()
	if s := &w.state; s.entries != nil && s.Status(0, 0).Counts != count(s.entries) {
		w.t.Fatalf("the status has the counts %+v, but the entries have %+v", s.Status(0, 0).Counts, count(s.entries))
	}
	return err
}

func (w *simulation) executePending() {
	for w.writing == nil && len(w.pending) > 0 {
		next := w.pending[0]
		w.pending = w.pending[1:]
		w.t.Logf("  %T", next)
		w.execute(next)
	}
}

func (w *simulation) working() bool { return w.small != nil || len(w.large) > 0 }

func (w *simulation) execute(effect Effect) {
	switch e := effect.(type) {
	case Persist:
		w.writing = e
		w.written = cloneRecord(w.state.Record)
	case Remove:
		w.writing = e
		w.written = nil
	case WakeAt:
		w.wake = e.Time
	case AskSync:
		w.ask = true
	case Announce:
		if w.stored.Result == nil {
			w.t.Fatalf("the end is announced before it is recorded")
		}
	case ReadPlan, PauseTransfers, WriteResult, CleanUp:
		if w.step != nil || w.working() || w.slot != "" {
			w.t.Fatalf("%T begins during other work", e)
		}
		w.step = e
		w.interrupted = false
	case Interrupt:
		w.interrupted = true
	case RequestSlot:
		if w.slot != "" {
			w.t.Fatalf("a second slot is requested")
		}
		w.slot = "requested"
	case ReleaseSlot:
		if w.small != nil {
			w.t.Fatalf("the slot is released while files are copied")
		}
		w.slot = ""
	case CopySmall:
		if w.slot != "granted" || w.small != nil {
			w.t.Fatalf("files are copied without a slot of their own")
		}
		for i, index := range e.Indexes {
			w.checkCopy(index, e.Entries[i])
		}
		w.small = &e
		w.stopSmall = false
	case StopSmall:
		w.stopSmall = true
	case CopyLarge:
		w.checkCopy(e.Index, e.Entry)
		if !slices.Contains(w.stored.Transfers, e.Transfer) {
			w.t.Fatalf("the transfer of %s is created before the record names it", e.Entry.Path)
		}
		if w.transfers[e.Transfer] != "" && !e.Begun {
			w.t.Fatalf("the batch does not know its own transfer of %s", e.Entry.Path)
		}
		if w.request.Spec.Template.HasOwnRate() && len(w.large) > 0 {
			w.t.Fatalf("two transfers each use the whole rate")
		}
		if w.request.Spec.Template.Connections > 0 && len(w.large) > 0 {
			w.t.Fatalf("two transfers each use all connections")
		}
		w.transfers[e.Transfer] = active
		w.large[e.Index] = e
		w.stopLarge[e.Index] = false
	case StopLarge:
		w.stopLarge[e.Index] = true
	}
}

// isDue reports whether the batch has to execute an entry of the plan.
func (w *simulation) isDue(e plan.Entry) bool {
	return e.Action != plan.NoAction && (e.Action == plan.Delete) == w.request.Deletes
}

func (w *simulation) checkCopy(index int, e plan.Entry) {
	_, decided := w.decided[e.Path]
	_, copying := w.large[index]
	switch {
	case w.stored == nil || w.stored.Result != nil || w.step != nil:
		w.t.Fatalf("%s is copied outside the working time of the batch", e.Path)
	case e.Path != w.plan[index].Path || !w.isDue(w.plan[index]):
		w.t.Fatalf("%s is copied against the plan", e.Path)
	case decided || copying:
		w.t.Fatalf("%s is copied twice", e.Path)
	}
}

// store lets the write in progress take effect.
func (w *simulation) store() {
	before := w.stored
	w.stored = w.written
	w.writes++
	switch {
	case w.stored == nil:
		for id, phase := range w.transfers {
			if resumable := before.Result != nil && !before.Canceled && phase == paused; !resumable {
				w.t.Fatalf("the %s transfer %s is left behind", phase, id)
			}
		}
		clear(w.transfers)
	case before != nil && before.Result != nil:
		if w.stored.Result == nil || *w.stored.Result != *before.Result {
			w.t.Fatalf("the result has changed")
		}
	case w.stored.Result != nil:
		w.checkResult()
	}
}

// checkResult checks that each file has the one outcome that was reported for it, and that files stay
// pending only for a recorded reason.
func (w *simulation) checkResult() {
	r := w.stored
	if r.Result.Name == r.Plan.Name && r.Err != nil { // a page could not be read or written
		return
	}
	page := w.pages[r.Result.Name]
	if len(page) != len(w.plan) {
		w.t.Fatalf("the result has %d entries of %d", len(page), len(w.plan))
	}
	for i, got := range page {
		want, decided := w.decided[w.plan[i].Path]
		if !decided {
			want = w.plan[i]
		}
		if got.Path != want.Path || got.Action != want.Action || got.Outcome != want.Outcome || *got.Source != *want.Source {
			w.t.Fatalf("the result has %+v, want %+v", got, want)
		}
		if w.isDue(got) && !r.Canceled && r.Err == nil {
			w.t.Fatalf("%s has no outcome, and the batch no error", got.Path)
		}
	}
}

func (w *simulation) endWrite() {
	_, removed := w.writing.(Remove)
	w.store()
	w.writing = nil
	if removed {
		w.apply(Removed{})
		w.restart()
	}
	w.executePending()
}

func (w *simulation) pause(ids []string) {
	for _, id := range ids {
		if w.transfers[id] == active {
			w.transfers[id] = paused
		}
	}
}

// endStep ends the running step. Steps that use pages fail with err, unless that is nil.
func (w *simulation) endStep(err *errcode.Error) {
	step := w.step
	w.step = nil
	if w.interrupted {
		err = errcode.Errorf(errcode.StoreUnavailable, "interrupted")
	}
	switch e := step.(type) {
	case ReadPlan:
		w.apply(PlanRead{Entries: slices.Clone(w.plan), Err: err})
	case PauseTransfers:
		w.pause(e.IDs)
		w.apply(TransfersPaused{})
	case WriteResult:
		w.pause(e.Pause)
		w.apply(ResultWritten{Page: w.put(e.Entries), Err: err})
	case CleanUp:
		for _, id := range e.Transfers {
			if !e.KeepPartial || w.transfers[id] == finished {
				delete(w.transfers, id)
			}
		}
		w.apply(CleanedUp{})
	}
}

// decide gives an entry an outcome that differs from all earlier ones.
func (w *simulation) decide(e plan.Entry, outcome plan.Outcome) plan.Entry {
	w.outcomes++
	e.Action = plan.NoAction
	e.Outcome = outcome
	e.Source.ETag = fmt.Sprint(w.outcomes)
	w.decided[e.Path] = e
	return e
}

// takeSmall removes entry number i from the running attempt.
func (w *simulation) takeSmall(i int) (index int, e plan.Entry) {
	index = w.small.Indexes[i]
	e = w.small.Entries[i]
	w.small.Indexes = slices.Delete(w.small.Indexes, i, i+1)
	w.small.Entries = slices.Delete(w.small.Entries, i, i+1)
	return index, e
}

func (w *simulation) finishSmall(i int, outcome plan.Outcome) {
	index, e := w.takeSmall(i)
	w.apply(SmallDone{Index: index, Entry: w.decide(e, outcome)})
}

func (w *simulation) findLarge(i int) {
	index, e := w.takeSmall(i)
	w.apply(LargeFound{Index: index, Entry: e})
}

func (w *simulation) endSmall(err *errcode.Error) {
	w.small = nil
	if w.stopSmall {
		w.apply(SmallEnded{Stopped: true})
		return
	}
	w.apply(SmallEnded{Err: err})
}

// endLarge ends the work on a large file: with an outcome, unless it was stopped or there is an error.
func (w *simulation) endLarge(index int, err *errcode.Error, exhausted bool) {
	e := w.large[index]
	delete(w.large, index)
	ended := LargeEnded{Index: index, Entry: e.Entry, Err: err, Exhausted: exhausted}
	if err == nil && !w.stopLarge[index] {
		w.transfers[e.Transfer] = finished
		ended.Entry = w.decide(e.Entry, plan.New)
	}
	w.apply(ended)
}

func (w *simulation) grant() {
	w.slot = "granted"
	w.apply(SlotGranted{})
}

func (w *simulation) tick(after time.Duration, restriction string) {
	w.now = w.now.Add(after)
	if !w.wake.IsZero() && !w.now.Before(w.wake) {
		w.wake = time.Time{}
		w.apply(Tick{Restriction: restriction})
	}
}

// succeed lets one piece of running work succeed, and reports whether there was any.
func (w *simulation) succeed() bool {
	switch {
	case w.writing != nil:
		w.endWrite()
	case w.step != nil:
		w.endStep(nil)
	case w.slot == "requested":
		w.grant()
	case w.small != nil && len(w.small.Entries) > 0 && !w.stopSmall:
		w.finishSmall(0, plan.New)
	case w.small != nil:
		w.endSmall(nil)
	case len(w.large) > 0:
		w.endLarge(slices.Min(slices.Collect(maps.Keys(w.large))), nil, false)
	default:
		return false
	}
	return true
}

// drain lets work succeed until there is none.
func (w *simulation) drain() {
	for n := 0; w.succeed(); n++ {
		if n > 10_000 {
			w.t.Fatalf("the batch never rests")
		}
	}
}
