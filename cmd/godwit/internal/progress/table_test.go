package progress

import (
	"maps"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
)

func TestRowsFitTheTerminal(t *testing.T) {
	for _, name := range []string{"a.iso", strings.Repeat("long-", 30) + ".iso", strings.Repeat("文件", 40), "evil\x1b[31m"} {
		rows := [][]string{
			{"ID", "NAME", "STATUS", "PROGRESS", "NODE"},
			{"t2jr36mp", name, "paused (by user, no network, needs attention)", "41%", "godwit-0.godwit.default.svc"},
		}
		aligned := alignRows(rows, 80)
		line := strings.Join(aligned[1], columnGap)
		if width := cli.Width(line); width > 80 || width != cli.Width(strings.Join(aligned[0], columnGap)) {
			t.Errorf("row is too wide or not aligned: %q", aligned)
		}
		if !strings.HasPrefix(line, "t2jr36mp  ") || !strings.Contains(line, "paused") || strings.Contains(line, "\x1b") {
			t.Errorf("got %q", line)
		}
	}
}

func TestLongIDStaysWhole(t *testing.T) {
	const id = "nightly-export-of-orders-2027-01-04"
	rows := alignRows([][]string{{"ID", "NAME", "STATUS"}, {id, strings.Repeat("a", 30), strings.Repeat("b", 30)}}, 80)
	if line := strings.Join(rows[1], columnGap); rows[1][0] != id || cli.Width(line) > 80 {
		t.Errorf("got %q", line)
	}
}

func TestTransfersOfOneNameAreToldApart(t *testing.T) {
	now := time.Unix(1e9, 0)
	to := func(url string, age time.Duration) *pb.Transfer {
		return &pb.Transfer{Destination: &pb.Endpoint{Url: url}, CreateTime: timestamppb.New(now.Add(-age))}
	}
	got := sameNameNotes([]*pb.Transfer{to("file:///a/go.tgz", 9*time.Second), to("file:///a/other", 0), to("s3://b/go.tgz", time.Second)}, now)
	if want := map[int]string{0: "9s ago, to /a/", 2: "1s ago, to s3://b/"}; !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
