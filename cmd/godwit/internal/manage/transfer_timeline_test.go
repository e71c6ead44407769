package manage

import (
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	pb "godwit/protos/godwit/v1"
)

func TestTimelineNamesEachOwner(t *testing.T) {
	at := func(seconds int64) *timestamppb.Timestamp { return timestamppb.New(time.Unix(seconds, 0)) }
	refused := &pb.Error{Code: "net.connect", Message: "connection refused"}
	var b strings.Builder
	transferDetails(&b, &pb.Transfer{
		Status: pb.Transfer_COMPLETED, CreateTime: at(0), FinishTime: at(9),
		AttemptHistory: []*pb.Attempt{
			{Time: at(1), Node: "n1", EndTime: at(2), EndReason: new("died")},
			{Time: at(3), Node: "n2", Offset: 1024, LaterBytes: new(int64(1024)), Error: refused},
			{Time: at(4), Node: "n2", Offset: 1024, Error: refused},
			{Time: at(5), Node: "n2", Offset: 4096},
		},
	}, time.Unix(10, 0))
	want := `TIME                  NODE  OFFSET   EVENT
1970-01-01T00:00:00Z  -     -        created
1970-01-01T00:00:01Z  n1    0 B      started
1970-01-01T00:00:02Z  n1    -        node died: stopped responding
1970-01-01T00:00:03Z  n2    2.0 KiB  took over from n1
1970-01-01T00:00:03Z  n2    -        connection refused
1970-01-01T00:00:05Z  n2    4.0 KiB  resumed
1970-01-01T00:00:09Z  -     -        completed
`
	if !strings.HasSuffix(b.String(), want) {
		t.Errorf("got\n%s", b.String())
	}
}
