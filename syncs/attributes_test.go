package syncs

import (
	"strings"
	"testing"

	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

func TestLostTimesNeedAttention(t *testing.T) {
	var spec plan.Spec
	spec.Template.Source = place.EndAt("file:///s/")
	spec.Template.Destination = place.EndAt("file:///d/")
	run := &Run{Number: 1, Status: StatusSucceeded, Planned: true}
	run.Counts.Stripped = 2
	got := warningsOf(&spec, run)
	if len(got) != 1 || got[0].code != errcode.AttributesLost || !strings.Contains(got[0].text, "modification time of 2 files") {
		t.Errorf("got the warnings %q", got)
	}
	spec.Template.Destination = place.EndAt("webdav://a.test/d/")
	if got := warningsOf(&spec, run); len(got) != 1 || got[0].code != informative {
		t.Errorf("WebDAV: got the warnings %q, want one that only informs", got)
	}
}
