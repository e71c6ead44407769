package warm

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	_ "godwit/internal/seedtest"
	"godwit/transfer"
	"godwit/transfer/errcode"
)

// simulation has everything around a warm set. It executes effects, and fails the test if one of them
// breaks a promise of the package.
type simulation struct {
	t   *rapid.T
	now time.Time

	// These fields survive a crash. files has the results of downloads, and openGroups the completion
	// groups that are neither enabled nor deleted.
	stored     *State
	transfers  map[string]*transfer.State
	files      map[string]bool
	openGroups map[string]bool
	// healed means that the list, the sources and the downloads no longer fail.
	healed bool

	process
}

// process is what a crash ends.
type process struct {
	set Set
	// queue has the ordered effects. answers has the functions that respond to the others.
	queue            []Effect
	answers          []func()
	held             []Event
	followed         []string
	wake, checkpoint time.Time
}

func (w *simulation) apply(ev Event) {
	c := Context{Now: w.now, Identify: withoutQuery, Fits: func(*State, int) bool { return true }}
	set, effects, err := Apply(w.set, ev, c)
	w.t.Logf("%T: %v", ev, err)
	w.set = set
	for _, effect := range effects {
		switch e := effect.(type) {
		case Hold:
			w.held = append(w.held, ev)
		case Release:
			held := w.held
			w.held = nil
			for _, request := range held {
				w.apply(request)
			}
		case CancelUnlisted:
			w.answers = append(w.answers, func() {
				w.cancel(e.Transfers)
				w.apply(UnlistedCanceled{Check: e.Check})
			})
		case CheckItems:
			for _, d := range e.Downloads {
				w.answers = append(w.answers, func() { w.checkItem(e.Check, d) })
			}
		case Follow:
			w.followed = append(w.followed, e.Transfers...)
		case WakeAt:
			w.wake = e.Time
		case CheckpointAt:
			w.checkpoint = e.Time
		case BeginCheck, EndCheck, LogRun, LogWarning, Respond:
		default:
			w.queue = append(w.queue, e)
		}
	}
}

// fails decides whether the next piece of work fails.
func (w *simulation) fails(what string) bool {
	return !w.healed && rapid.IntRange(0, 7).Draw(w.t, what) == 7
}

func (w *simulation) checkItem(check int, d Download) {
	checked := ItemChecked{Check: check, Download: d}
	if w.fails("check") {
		checked.Outcome = Failed
	} else if d.Latest != nil && rapid.Bool().Draw(w.t, "unchanged") {
		checked.Outcome = Unchanged
	}
	w.apply(checked)
}

func (w *simulation) readList(check int) {
	read := ListRead{Check: check}
	if w.fails("list") {
		read.Err = errcode.Errorf(errcode.List, "no list")
	}
	for _, name := range rapid.SampledFrom([]string{"abc", "ab", "c"}).Draw(w.t, "names") {
		read.List = append(read.List, ListEntry{URL: fmt.Sprintf("http://h/%c", name)})
	}
	w.apply(read)
}

func (w *simulation) cancel(ids []string) (ends []*transfer.State) {
	for _, id := range ids {
		if s := w.transfers[id]; s != nil {
			if !s.Phase.Terminal() {
				s.Phase = transfer.PhaseCanceled
			}
			ends = append(ends, s)
		}
	}
	return ends
}

// executeNext executes the first ordered effect.
func (w *simulation) executeNext() {
	effect := w.queue[0]
	w.queue = w.queue[1:]
	w.t.Logf("  %T", effect)
	switch e := effect.(type) {
	case Persist:
		w.stored = e.State
		for _, next := range w.queue {
			if later, ok := next.(Persist); ok {
				w.stored = later.State
			} else if _, ok := next.(Then); !ok {
				break
			}
		}
	case Remove:
		w.stored = nil
		// A new set with this name starts from nothing.
		clear(w.files)
		maps.DeleteFunc(w.transfers, func(_ string, s *transfer.State) bool { return s.Phase.Terminal() })
	case Then:
		w.apply(e.Event)
	case FindDownloads:
		w.apply(Found{Missing: slices.DeleteFunc(e.Transfers, func(id string) bool { return w.transfers[id] != nil })})
	case ReadList:
		w.answers = append(w.answers, func() { w.readList(e.Check) })
	case CreateDownloads:
		w.create(e)
	case CloseGroup:
		delete(w.openGroups, e.Group.ID)
		w.apply(Tick{})
	case RemoveVersions:
		w.removeVersions(e.Destinations)
	case Stop:
		delete(w.openGroups, e.Group.ID)
		w.apply(Stopped{Ends: w.cancel(e.Transfers)})
	}
	w.checkDownloadsAreRecorded()
}

func (w *simulation) create(e CreateDownloads) {
	w.openGroups[e.Run] = true
	created := Created{Refused: map[string]*errcode.Error{}}
	for _, spec := range e.Requests {
		created.Transfers = append(created.Transfers, spec.ID)
		if w.fails("creation") {
			created.Refused[spec.ID] = errcode.Errorf(errcode.DestBusy, "busy")
		} else if w.transfers[spec.ID] == nil {
			w.transfers[spec.ID] = &transfer.State{Spec: spec, Phase: transfer.PhaseQueued}
		}
	}
	w.apply(created)
}

func (w *simulation) removeVersions(destinations []string) {
	for _, item := range w.stored.Items {
		for _, v := range item.Versions {
			if slices.Contains(destinations, v.Destination) {
				w.t.Fatalf("%s is removed while the record keeps it", v.Destination)
			}
		}
	}
	for _, destination := range destinations {
		delete(w.files, destination)
	}
	w.apply(VersionsRemoved{destinations})
}

func (w *simulation) running() []string {
	ids := slices.Sorted(maps.Keys(w.transfers))
	return slices.DeleteFunc(ids, func(id string) bool { return w.transfers[id].Phase.Terminal() })
}

// checkDownloadsAreRecorded checks that the next owner would find each download that has not ended.
func (w *simulation) checkDownloadsAreRecorded() {
	for _, id := range w.running() {
		if w.stored == nil || w.stored.awaiting(id) == nil {
			w.t.Fatalf("the record does not name the download %s", id)
		}
	}
}

// steps returns the things that may happen next without a request or the passing of time.
func (w *simulation) steps() (steps []func()) {
	if len(w.queue) > 0 {
		steps = append(steps, w.executeNext)
	}
	for i, answer := range w.answers {
		steps = append(steps, func() {
			w.answers = slices.Delete(w.answers, i, i+1)
			answer()
		})
	}
	for i, id := range w.followed {
		if end := w.transfers[id]; end == nil || end.Phase.Terminal() {
			steps = append(steps, func() {
				w.followed = slices.Delete(w.followed, i, i+1)
				w.apply(Ended{Transfer: id, End: end})
			})
		}
	}
	for _, id := range w.running() {
		steps = append(steps, func() { w.endDownload(w.transfers[id]) })
	}
	return steps
}

func (w *simulation) endDownload(s *transfer.State) {
	if w.fails("download") {
		s.Phase = transfer.PhaseFailed
		return
	}
	s.Phase = transfer.PhaseCompleted
	w.files[s.Spec.Destination.URL()] = true
}

func (w *simulation) pass(d time.Duration) {
	w.now = w.now.Add(d)
	if !w.checkpoint.IsZero() && !w.now.Before(w.checkpoint) {
		w.checkpoint = time.Time{}
		w.apply(CheckpointDue{})
	}
	if !w.wake.IsZero() && !w.now.Before(w.wake) {
		w.wake = time.Time{}
		w.apply(Tick{})
	}
}

func (w *simulation) crash() {
	w.t.Logf("crash")
	w.process = process{set: Set{Name: "w"}}
	if w.stored != nil {
		w.apply(Recovered{*w.stored.clone()})
	}
}

func (w *simulation) configure(keep int) {
	settings, e := Normalize(spec(func(s *Spec) {
		s.Every = time.Hour
		s.Keep = keep
	}))
	if e != nil {
		w.t.Fatalf("Normalize with Keep %d: %v", keep, e)
	}
	w.now = w.now.Add(time.Second) // a request takes time
	w.apply(Configure{Spec: settings, Replace: true})
}

// settle lets everything succeed, until nothing happens any more.
func (w *simulation) settle() {
	w.healed = true
	for range 1000 {
		steps := w.steps()
		if len(steps) > 0 {
			steps[0]()
		} else if !w.checkpoint.IsZero() {
			w.pass(checkpointDelay)
		} else {
			return
		}
	}
	w.t.Fatal("the set never rests")
}

// randomHistory creates a set, and lets arbitrary things happen to it.
func randomHistory(t *rapid.T) *simulation {
	w := &simulation{
		t:          t,
		now:        noon,
		transfers:  map[string]*transfer.State{},
		files:      map[string]bool{},
		openGroups: map[string]bool{},
	}
	w.crash()
	w.configure(rapid.IntRange(1, 2).Draw(t, "keep"))
	disturbances := []func(){
		func() { w.pass(time.Hour) },
		w.crash,
		func() { w.pass(checkpointDelay) },
		func() { w.apply(RunNow{}) },
		func() { w.configure(rapid.IntRange(1, 2).Draw(t, "keep")) },
		func() { w.apply(Delete{}) },
	}
	for range rapid.IntRange(1, 12).Draw(t, "disturbances") {
		for range rapid.IntRange(0, 25).Draw(t, "steps") {
			if steps := w.steps(); len(steps) > 0 {
				steps[rapid.IntRange(0, len(steps)-1).Draw(t, "step")]()
			}
		}
		disturbances[rapid.IntRange(0, len(disturbances)-1).Draw(t, "disturbance")]()
	}
	return w
}

// The simulation checks each effect: the record names each download until it ends, and no version
// is removed while the record keeps it. Each test adds one way to end.

func TestRunSucceedsWhenFaultsStop(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := randomHistory(t)
		w.settle()
		if w.stored == nil {
			return
		}
		w.pass(time.Hour + time.Minute) // runs in the same second get later start times
		w.settle()
		s := w.stored
		if idle, _ := w.set.Idle(); !idle || s.Running || !s.Succeeded.Equal(s.Started) {
			t.Fatalf("idle %v, running %v, started %v, succeeded %v", idle, s.Running, s.Started, s.Succeeded)
		}
		for _, item := range s.Items {
			if latest := item.Latest(); latest == nil || !w.files[latest.Destination] {
				t.Fatalf("item %+v, files %v", item, w.files)
			}
		}
		if len(s.Obsolete) > 0 || len(w.openGroups) > 0 {
			t.Fatalf("obsolete versions %q, open groups %v", s.Obsolete, w.openGroups)
		}
	})
}

func TestDeletedSetLeavesNothingOpen(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := randomHistory(t)
		w.apply(Delete{})
		w.settle()
		if w.stored != nil || len(w.held) > 0 || len(w.openGroups) > 0 {
			t.Fatalf("record %+v, held requests %v, open groups %v", w.stored, w.held, w.openGroups)
		}
	})
}
