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
	want := "10/100 files, 5.0 MiB/50.0 MiB, still listing\n20/100 files, 10.0 MiB/50.0 MiB, 1.0 MiB/s, ETA 40s\n"
	if out.String() != want {
		t.Errorf("got\n%swant\n%s", out.String(), want)
	}
}

func TestSyncRateIsRightFromTheFirstSeconds(t *testing.T) {
	const rate = 1 << 20
	// The run lists for a second, finds what an earlier run has left, and then copies unevenly.
	positions := []float64{0, 0, 0, 0, 50, 50.05, 50.5, 50.75, 51, 51.25, 51.5}
	now := time.Unix(1000, 0)
	display := NewSync(new(strings.Builder), now)
	for _, position := range positions {
		now = now.Add(time.Second / 4)
		display.Show(&pb.Sync{Progress: &pb.SyncProgress{BytesDone: int64(position * rate)}}, now)
	}
	if got := display.bytes.rate / rate; got < 0.95 || got > 1.05 {
		t.Errorf("the rate is %.2f of the true rate", got)
	}
}

func TestSyncNamesTheCurrentFile(t *testing.T) {
	m := &pb.Sync{
		Counts:   &pb.SyncCounts{Unchanged: 7},
		Progress: &pb.SyncProgress{FilesTotal: 2, CurrentFile: new("2026/may/holiday.mp4")},
	}
	for width, want := range map[int]string{0: "7 unchanged, 2026/may/holiday.mp4", 40: "holiday.mp4", 30: "holid…mp4"} {
		if got := (&Sync{width: width}).line(m); got != "0/2 files, 0 B/0 B, "+want {
			t.Errorf("in %d columns: %s", width, got)
		}
	}
}

func TestSyncHasABarOnceItsSizeIsKnown(t *testing.T) {
	for want, p := range map[string]*pb.SyncProgress{
		" 50% [====>    ] 1/4 files, 50 B/100 B": {FilesDone: 1, FilesTotal: 4, BytesDone: 50, BytesTotal: 100},
		" 25% [==>      ] 1/4 files, 50 B/50 B":  {FilesDone: 1, FilesTotal: 4, BytesDone: 50, BytesTotal: 50},
		"100% [=========] 4/4 files, 50 B/50 B":  {FilesDone: 4, FilesTotal: 4, BytesDone: 50, BytesTotal: 50},
		"1/4 files, 50 B/100 B, still listing":   {FilesDone: 1, FilesTotal: 4, BytesDone: 50, BytesTotal: 100, Listing: true},
	} {
		if got := (&Sync{width: 80}).line(&pb.Sync{Progress: p}); got != want {
			t.Errorf("in 80 columns the line is %q, want %q", got, want)
		}
	}
}
