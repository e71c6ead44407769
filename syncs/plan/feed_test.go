package plan_test

import (
	"testing"
	"time"

	"godwit/syncs/plan"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

func feedSpec() plan.Spec {
	var spec plan.Spec
	spec.Template.Source = place.EndAt("https://partner.example/out/")
	spec.Template.Destination = place.EndAt("file:///to/")
	spec.Outbox = true
	return spec
}

func TestFeedDoesNotOverwriteByDefault(t *testing.T) {
	spec := feedSpec()
	if got, err := plan.Normalize(spec); err != nil || got.IfExists != request.IfExistsFail {
		t.Errorf("a feed has the policy %s and the error %v; want FAIL", got.IfExists, err)
	}
	spec.Delete = plan.DeleteOwn
	if _, err := plan.Normalize(spec); err == nil || err.Code != errcode.Field {
		t.Errorf("a feed that deletes has the error %v; want %s", err, errcode.Field)
	}
}

func TestFeedForgetsMissingFile(t *testing.T) {
	const day = 24 * time.Hour
	spec := feedSpec()
	start := time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC)
	file := &content.Version{Size: 1, ModTime: start.Add(-day)}
	last := &plan.Entry{Path: "a", Outcome: plan.New, Run: 1, Synced: spec.Rules(1, start).InSync(*file, *file)}
	for i, run := range []struct {
		days   time.Duration
		source *content.Version
		kept   bool
	}{{1, nil, true}, {30, file, true}, {40, nil, true}, {70, nil, true}, {71, nil, false}} {
		e, kept := spec.Rules(int64(i+2), start.Add(run.days*day)).Decide("a", run.source, nil, last)
		if kept != run.kept || e.Action != plan.NoAction {
			t.Fatalf("on day %d the entry is %+v, kept: %t; want no action, kept: %t", run.days, e, kept, run.kept)
		}
		last = &e
	}
}

// delivered returns the rules for a feed's second run and the entry for a file delivered in its first run.
func delivered(t *testing.T, spec plan.Spec, path string) (*plan.Rules, *plan.Entry) {
	t.Helper()
	spec, err := plan.Normalize(spec)
	if err != nil {
		t.Fatal(err)
	}
	start := time.Date(2020, 1, 2, 0, 0, 0, 0, time.UTC)
	file := content.Version{Size: 1, ModTime: start.Add(-time.Hour)}
	last := &plan.Entry{Path: path, Outcome: plan.New, Run: 1, Synced: spec.Rules(1, start).InSync(file, file)}
	last.Synced.HasCRC64 = true
	return spec.Rules(2, start.Add(time.Hour)), last
}

// A recipient deletes the copy by name after reading it, so a replacement would be deleted unread.
func TestFeedKeepsCopyWhenSourceGrows(t *testing.T) {
	rules, last := delivered(t, feedSpec(), "a")
	longer := &content.Version{Size: 2, ModTime: last.Synced.Source.ModTime.Add(time.Minute)}
	e, _ := rules.Decide("a", longer, &last.Synced.Destination, last)
	if e.Outcome != plan.Failed || e.Err.Code != errcode.DestExists {
		t.Errorf("the entry of a longer source is %+v; want the error %s", e, errcode.DestExists)
	}
}

func TestFeedDeliversMarkerFromNewSource(t *testing.T) {
	spec := feedSpec()
	spec.DoneFile = "_SUCCESS"
	rules, last := delivered(t, spec, "_SUCCESS")
	index := plan.Trust{Destination: plan.AllVersions}.Apply([]plan.Entry{*last})
	if e, _ := rules.Decide("_SUCCESS", &last.Synced.Source, nil, &index[0]); e.Action != plan.Copy {
		t.Errorf("the entry of the new source's done file is %+v; want the action Copy", e)
	}
}

func TestFeedConvertedToMirrorOverwrites(t *testing.T) {
	spec, err := plan.Normalize(feedSpec())
	if err != nil {
		t.Fatal(err)
	}
	next := spec
	next.Outbox = false
	if got, err := spec.Updated(next, []string{"outbox"}); err != nil || got.IfExists != request.IfExistsOverwrite {
		t.Errorf("the mirror has the policy %s and the error %v; want OVERWRITE", got.IfExists, err)
	}
}

func TestChecksumAddedAfterDeliveryIsNotVerified(t *testing.T) {
	for name, earlier := range map[string]uint64{"no earlier checksum": 0, "another checksum": 1} {
		rules, last := delivered(t, feedSpec(), "a")
		last.Outcome = plan.Unchanged
		last.Synced.Verified = earlier
		rules.Checksums = map[string]content.Checksum{"a": {Algorithm: "sha256"}}
		e, _ := rules.Decide("a", &last.Synced.Source, nil, last)
		rules.MarkVerified(&e)
		if !e.IsInSync() || e.Synced.Verified != 0 {
			t.Errorf("with %s, the entry is %+v with %+v; want that it is in sync and not verified", name, e, e.Synced)
		}
	}
}
