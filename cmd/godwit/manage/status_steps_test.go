package manage

import (
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"godwit/cmd/godwit/cli"
	pb "godwit/protos/godwit/v1"
)

func TestStatusOfAServerWithoutAttention(t *testing.T) {
	a := &cli.App{}
	now := time.Unix(1_700_000_000, 0)
	to := &pb.Endpoint{Url: "file:///a"}
	for want, row := range map[string]*pb.StatusRow{
		"godwit transfer retry a":   transferStatus(a, &pb.Transfer{Id: "a", Destination: to, Status: pb.Transfer_FAILED}, now),
		"godwit transfer explain a": transferStatus(a, &pb.Transfer{Id: "a", Destination: to, Status: pb.Transfer_FAILED, Error: &pb.Error{Code: "dest.exists"}}, now),
		"godwit transfer resume a":  transferStatus(a, &pb.Transfer{Id: "a", Status: pb.Transfer_PAUSED, PauseReasons: []pb.Transfer_PauseReason{pb.Transfer_APPLICATION}}, now),
		"godwit sync run s":         syncStatus(a, &pb.Sync{Name: "s", Status: pb.Sync_FAILED}, now),
		"godwit sync approve s":     syncStatus(a, &pb.Sync{Name: "s", Status: pb.Sync_NEEDS_APPROVAL}, now),
		"":                          syncStatus(a, &pb.Sync{Name: "s", Status: pb.Sync_FAILED, AcknowledgeTime: timestamppb.New(now)}, now),
	} {
		if needs := row.GetSection() == pb.StatusRow_NEEDS_ATTENTION; row.GetNextStep() != want || needs != (want != "") {
			t.Errorf("the row is %v, want the next step %q", row, want)
		}
	}
}
