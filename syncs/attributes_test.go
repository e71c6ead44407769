package syncs

import (
	"strings"
	"testing"

	"godwit/syncs/plan"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

func TestFirstRunWarnsOfNarrowedModes(t *testing.T) {
	for name, c := range map[string]struct {
		source, copied uint32
		to             string
		run            int64
		want           int
	}{
		"umask 077":              {0o644, 0o600, "sftp://h/d/", 1, 1},
		"lost execute bit":       {0o700, 0o600, "sftp://h/d/", 1, 1},
		"the next run":           {0o644, 0o600, "sftp://h/d/", 2, 0},
		"umask 022":              {0o775, 0o755, "sftp://h/d/", 1, 0},
		"source without modes":   {0o777, 0o644, "sftp://h/d/", 1, 0},
		"server without modes":   {0o644, 0, "sftp://h/d/", 1, 0},
		"--perms is not allowed": {0o644, 0o600, "ftp://h/d/", 1, 0},
	} {
		var spec plan.Spec
		spec.Template.Source = place.EndAt("file:///s/")
		spec.Template.Destination = place.EndAt(c.to)
		synced := &plan.Synced{Source: content.Version{Mode: c.source}, Destination: content.Version{Mode: c.copied}}
		run := &Run{Number: c.run, Status: StatusCanceled, Planned: true}
		run.Counts.Count(&plan.Entry{Outcome: plan.New, Run: 1, Synced: synced}, c.run)
		if got := Warnings(&spec, run); len(got) != c.want {
			t.Errorf("%s: got the warnings %q, want %d", name, got, c.want)
		}
	}
}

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
