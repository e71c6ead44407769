package syncs_test

import (
	"testing"

	"godwit/syncs"
	"godwit/transfer/errcode"
)

func TestAbsenceNeedsEvidence(t *testing.T) {
	missing := errcode.Errorf(errcode.SourceMissing, "no such file")
	listing := syncs.Relisting{
		Has:          map[string]bool{"listed": true},
		FolderErrors: map[string]*errcode.Error{"locked/": errcode.Errorf(errcode.ListFailed, "denied")},
	}
	for path, want := range map[string]syncs.Absence{
		"removed":      syncs.FileGone,
		"locked.txt":   syncs.FileGone,
		"listed":       syncs.FileUnavailable,
		"locked":       syncs.FileUnavailable,
		"locked/a/b.c": syncs.FileUnavailable,
	} {
		if got, err := listing.Judge(path, missing); got != want || (err == nil) != (want == syncs.FileGone) {
			t.Errorf("%s: got %d, %v, want %d", path, got, err, want)
		}
	}
	empty := syncs.Relisting{Empty: true}
	if got, _ := empty.Judge("removed", missing); got != syncs.SourceGone {
		t.Errorf("in an empty source: got %d", got)
	}
}
