package syncactor_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/actors/record"
	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// longList returns the paths, and 1.2 MB of others that no source has.
func longList(paths ...string) []string {
	for i := range 600 {
		paths = append(paths, fmt.Sprint("absent/", strings.Repeat(strings.Repeat("n", 199)+"/", 10), i))
	}
	return paths
}

// listPieces returns the keys under which lists are stored. It checks that no record holds a list.
func (in *inbox) listPieces() (pieces []string) {
	in.Helper()
	listed, err := in.Records.ListVersions(in.Context(), "", "", 1000)
	if err != nil {
		in.Fatal(err)
	}
	for _, object := range listed {
		if strings.Contains(object.Key, "/list-") {
			pieces = append(pieces, object.Key)
		}
	}
	rec, _ := in.Records.Get(in.Context(), record.Address{Kind: record.KindSync, ID: "s"}.Key())
	if len(rec.Body) > 100_000 {
		in.Errorf("the record of the sync has %d bytes", len(rec.Body))
	}
	return pieces
}

func (in *inbox) loseLists() {
	in.Helper()
	for _, key := range in.listPieces() {
		piece, _ := in.Records.Get(in.Context(), key)
		if err := in.Records.Delete(in.Context(), key, piece.Version); err != nil {
			in.Fatal(err)
		}
	}
}

func (in *inbox) restart() {
	in.sys.Abandon()
	in.sys = in.Node()
}

func TestLongListsOutlastARestart(t *testing.T) {
	for _, ofRun := range []bool{false, true} {
		t.Run(fmt.Sprint("list of the run ", ofRun), func(t *testing.T) {
			inInbox(t, func(in *inbox) {
				in.put("a", "large", "unlisted")
				in.stalls = "large"
				in.failsOver = true // its short lease lets the next node begin soon
				var files []string
				if ofRun {
					files = longList("a", "large")
				} else {
					in.spec.Filter.Files = longList("a", "large")
				}
				in.start()
				if _, err := in.sys.Syncs().Run(in.Context(), "s", false, files...); err != nil {
					in.Fatal(err)
				}
				in.want(in.after(30*time.Second), syncs.StatusRunning, "a large unlisted", "")
				if pieces := in.listPieces(); len(pieces) != 1 {
					in.Errorf("the store has the lists %q; want one", pieces)
				}
				in.restart()
				in.change(func() { in.stalls = "" })
				run := in.after(5 * time.Minute)
				in.want(run, syncs.StatusIncomplete, "unlisted", "a large")
				if missing := run.Counts.Done[plan.Vanished].Files; missing != 600 {
					in.Errorf("the run misses %d paths; want 600", missing)
				}
				if pieces := in.listPieces(); (len(pieces) == 0) != ofRun {
					in.Errorf("after the run, the store has the lists %q", pieces)
				}
			})
		})
	}
}

func TestLongListOfAnIdleSync(t *testing.T) {
	inInbox(t, func(in *inbox) {
		update := func(change func(*plan.Spec)) {
			_, err := in.sys.Syncs().Update(in.Context(), "s", func(old *plan.Spec) (*plan.Spec, error) {
				next := *old
				change(&next)
				next, invalid := old.Updated(next, nil)
				if invalid != nil {
					return nil, invalid
				}
				return &next, nil
			})
			if err != nil {
				in.Fatal(err)
			}
		}
		in.put("a", "b", "unlisted")
		in.failsOver = true
		in.spec.Filter.Files = longList("a")
		in.start()
		first := in.listPieces()

		// A change of another setting keeps the list, and so does a new owner.
		update(func(s *plan.Spec) { s.KeepRuns = 5 })
		in.restart()
		in.want(in.request(), syncs.StatusIncomplete, "b unlisted", "a")

		update(func(s *plan.Spec) { s.Filter.Files = longList("b") })
		in.want(in.request(), syncs.StatusIncomplete, "unlisted", "a b")
		second := in.listPieces()
		if len(second) != 1 || slices.Equal(first, second) {
			in.Fatalf("the store had the lists %q, and has %q; want only the new one", first, second)
		}

		// Without its list, the move must not take every file.
		in.loseLists()
		in.restart()
		if _, err := in.sys.Syncs().Run(in.Context(), "s", false); !errcode.Has(err, errcode.Quarantined) {
			in.Errorf("a run without the list: %v; want a refusal", err)
		}
		in.want(in.after(time.Minute), syncs.StatusIncomplete, "unlisted", "a b")
		if err := in.sys.Syncs().Delete(in.Context(), "s"); err != nil {
			in.Error(err)
		}
	})
}

func TestRepeatedCommandRestoresItsList(t *testing.T) {
	for _, stalls := range []string{"", "large"} {
		t.Run(fmt.Sprintf("stalls at %q", stalls), func(t *testing.T) {
			inInbox(t, func(in *inbox) {
				in.put("a", "large", "unlisted")
				in.stalls = stalls
				in.failsOver = true
				in.spec.Filter.Files = longList("a", "b", "large")
				in.start()
				spec, invalid := plan.Normalize(in.spec)
				if invalid != nil {
					in.Fatal(invalid)
				}
				repeat := func() {
					in.Helper()
					if _, err := in.sys.Syncs().Create(in.Context(), &spec, true, true); err != nil {
						in.Fatal(err)
					}
				}
				repeat()
				in.after(30 * time.Second)
				in.loseLists()
				in.restart()
				in.put("b")
				in.change(func() { in.stalls = "" })
				repeat()
				in.want(in.after(5*time.Minute), syncs.StatusIncomplete, "unlisted", "a large b")
			})
		})
	}
}
