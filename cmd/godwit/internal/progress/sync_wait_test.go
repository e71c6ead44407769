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
