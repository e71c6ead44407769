package syncs_test

import (
	"testing"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/syncs"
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
