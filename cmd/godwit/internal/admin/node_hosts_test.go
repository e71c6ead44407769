package admin

import (
	"strings"
	"testing"

	pb "godwit/protos/godwit/v1"
)

func TestHostTable(t *testing.T) {
	var got strings.Builder
	hostTable(&got, []*pb.Host{
		{Name: "s3://lake", Allowed: &pb.HostLimits{Connections: 2048}, Connections: 90, RequestRate: 1234.56, Refusals: 1},
		{
			Name: "h", Scope: "box", Allowed: &pb.HostLimits{RequestRate: 0.25}, RequestRate: 0.2, LimitedBy: "request-rate",
			Waiting: []*pb.HostQueue{{Namespace: "ml", Transfers: 3}, {Namespace: "ci", Requests: 1}, {Namespace: "ml", Requests: 2}},
		},
	})
	const want = `HOST       CONNECTIONS  REQUESTS/S  REFUSALS  WAITING       LIMITED BY
s3://lake  90/2048      1234.6/-    1         -             -
h (box)    0/-          0.2/0.25    0         ci: 1, ml: 5  request-rate
`
	if got.String() != want {
		t.Errorf("got\n%swant\n%s", &got, want)
	}
}
