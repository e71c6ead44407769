package progress

import (
	"strings"
	"testing"
	"time"

	pb "godwit/protos/godwit/v1"
)

func TestSyncShowsAmountRateAndTimeLeft(t *testing.T) {
	var out strings.Builder
	start := time.Unix(1000, 0)
	display := NewSync(&out, start)
	for i, listing := range []bool{true, true, false} {
		p := &pb.SyncProgress{FilesDone: int32(10 * i), FilesTotal: 100, BytesDone: int64(i) * 5 << 20, BytesTotal: 50 << 20, Listing: listing}
		display.Show(&pb.Sync{Status: pb.Sync_RUNNING, Progress: p}, start.Add(time.Duration(i)*LineInterval))
	}
	want := "10/100 files, 5.0 MiB/50.0 MiB, 1.0 MiB/s, still listing\n20/100 files, 10.0 MiB/50.0 MiB, 1.0 MiB/s, ETA 40s\n"
	if out.String() != want {
		t.Errorf("got\n%swant\n%s", out.String(), want)
	}
}
