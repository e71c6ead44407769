package progress

import (
	"strings"
	"testing"
	"time"

	pb "godwit/protos/godwit/v1"
)

func TestWaitForStableFilesIsShownAtOnce(t *testing.T) {
	var out strings.Builder
	now := time.Now()
	s := NewSync(&out, now)
	m := &pb.Sync{Reason: "waiting", Counts: &pb.SyncCounts{Unstable: 1}}
	s.Show(m, now)
	s.Show(m, now)
	if strings.Count(out.String(), "waiting") != 1 {
		t.Errorf("printed %q, want the reason once", out.String())
	}
}

func TestOnlyTheFirstWaitIsShownAtOnce(t *testing.T) {
	var out strings.Builder
	now := time.Now()
	s := NewSync(&out, now)
	for _, reason := range []string{"", "waiting for another download", "", "retrying a", "retrying b"} {
		s.Show(&pb.Sync{Reason: reason}, now)
	}
	if got := out.String(); strings.Count(got, "\n") != 1 || !strings.Contains(got, "another download") {
		t.Errorf("printed %q, want only the first reason", got)
	}
}
