package plan_test

import (
	"testing"

	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

func TestMissingFileIsConfirmedByRelisting(t *testing.T) {
	missing := errcode.Errorf(errcode.SourceMissing, "no such file")
	listing := plan.Relisting{
		Has:          map[string]bool{"listed": true},
		FolderErrors: map[string]*errcode.Error{"locked/": errcode.Errorf(errcode.ListFailed, "denied")},
	}
	for path, want := range map[string]plan.Absence{
		"removed":      plan.FileGone,
		"locked.txt":   plan.FileGone,
		"listed":       plan.FileUnavailable,
		"locked":       plan.FileUnavailable,
		"locked/a/b.c": plan.FileUnavailable,
	} {
		if got, err := listing.Judge(path, missing); got != want || (err == nil) != (want == plan.FileGone) {
			t.Errorf("%s: got %d, %v, want %d", path, got, err, want)
		}
	}
	empty := plan.Relisting{Empty: true}
	if got, _ := empty.Judge("removed", missing); got != plan.SourceGone {
		t.Errorf("in an empty source: got %d", got)
	}
}
