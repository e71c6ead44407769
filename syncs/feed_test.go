package syncs_test

import (
	"testing"
	"time"

	"godwit/syncs"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

func feedSpec() syncs.Spec {
	var spec syncs.Spec
	spec.Template.Source = place.EndAt("https://partner.example/out/")
	spec.Template.Destination = place.EndAt("file:///to/")
	spec.Outbox = true
	return spec
}

func TestFeedDestroysNoCopyByDefault(t *testing.T) {
	spec := feedSpec()
	if got, err := syncs.Normalize(spec); err != nil || got.IfExists != request.IfExistsFail {
		t.Errorf("a feed has the policy %s and the error %v; want FAIL", got.IfExists, err)
	}
	spec.Delete = syncs.DeleteOwn
	if _, err := syncs.Normalize(spec); err == nil || err.Code != errcode.Field {
		t.Errorf("a feed that deletes has the error %v; want %s", err, errcode.Field)
	}
}

func TestFeedForgetsAFileThatStaysMissing(t *testing.T) {
	const day = 24 * time.Hour
	spec := feedSpec()
	start := time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC)
	file := &content.Version{Size: 1, ModTime: start.Add(-day)}
	last := &syncs.Entry{Path: "a", Outcome: syncs.New, Run: 1, Synced: spec.Rules(1, start).InSync(*file, *file)}
	for i, run := range []struct {
		days   time.Duration
		source *content.Version
		kept   bool
	}{{1, nil, true}, {30, file, true}, {40, nil, true}, {70, nil, true}, {71, nil, false}} {
		e, kept := spec.Rules(int64(i+2), start.Add(run.days*day)).Decide("a", run.source, nil, last)
		if kept != run.kept || e.Action != syncs.NoAction {
			t.Fatalf("on day %d the entry is %+v, kept: %t; want no action, kept: %t", run.days, e, kept, run.kept)
		}
		last = &e
	}
}

// delivered returns the rules of a feed's second run, and the entry of a file that its first run has delivered.
func delivered(t *testing.T, spec syncs.Spec, path string) (*syncs.Rules, *syncs.Entry) {
	t.Helper()
	spec, err := syncs.Normalize(spec)
	if err != nil {
		t.Fatal(err)
	}
	start := time.Date(2020, 1, 2, 0, 0, 0, 0, time.UTC)
	file := content.Version{Size: 1, ModTime: start.Add(-time.Hour)}
	last := &syncs.Entry{Path: path, Outcome: syncs.New, Run: 1, Synced: spec.Rules(1, start).InSync(file, file)}
	last.Synced.HasCRC64 = true
	return spec.Rules(2, start.Add(time.Hour)), last
}

// A recipient that has read the copy removes it by its name, which would take the longer version unread.
func TestFeedKeepsTheCopyOfAFileThatGrows(t *testing.T) {
	rules, last := delivered(t, feedSpec(), "a")
	longer := &content.Version{Size: 2, ModTime: last.Synced.Source.ModTime.Add(time.Minute)}
	e, _ := rules.Decide("a", longer, &last.Synced.Destination, last)
	if e.Outcome != syncs.Failed || e.Err.Code != errcode.DestExists {
		t.Errorf("the entry of a longer source is %+v; want the error %s", e, errcode.DestExists)
	}
}

func TestFeedDeliversTheDoneFileOfANewSource(t *testing.T) {
	spec := feedSpec()
	spec.DoneFile = "_SUCCESS"
	rules, last := delivered(t, spec, "_SUCCESS")
	index := syncs.Trust{Destination: syncs.AllVersions}.Apply([]syncs.Entry{*last})
	if e, _ := rules.Decide("_SUCCESS", &last.Synced.Source, nil, &index[0]); e.Action != syncs.Copy {
		t.Errorf("the entry of the new source's done file is %+v; want the action Copy", e)
	}
}

func TestFeedThatBecomesAMirrorReplacesFiles(t *testing.T) {
	spec, err := syncs.Normalize(feedSpec())
	if err != nil {
		t.Fatal(err)
	}
	next := spec
	next.Outbox = false
	if got, err := spec.Updated(next, []string{"outbox"}); err != nil || got.IfExists != request.IfExistsOverwrite {
		t.Errorf("the mirror has the policy %s and the error %v; want OVERWRITE", got.IfExists, err)
	}
}

func TestChecksumThatIsDeclaredAfterTheDeliveryIsNotVerified(t *testing.T) {
	for name, earlier := range map[string]uint64{"no earlier checksum": 0, "another checksum": 1} {
		rules, last := delivered(t, feedSpec(), "a")
		last.Outcome = syncs.Unchanged
		last.Synced.Verified = earlier
		rules.Checksums = map[string]content.Checksum{"a": {Algorithm: "sha256"}}
		e, _ := rules.Decide("a", &last.Synced.Source, nil, last)
		rules.MarkVerified(&e)
		if !e.IsInSync() || e.Synced.Verified != 0 {
			t.Errorf("with %s, the entry is %+v with %+v; want that it is in sync and not verified", name, e, e.Synced)
		}
	}
}
