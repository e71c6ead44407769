package submit

import (
	"context"
	"io"
	"net/http/httptest"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	"godwit/node/api/rpctest"
	"godwit/node/background"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
	"godwit/syncs"
)

// runsServer is a fake server with one sync whose runs have all finished.
type runsServer struct {
	godwitv1connect.UnimplementedSyncServiceHandler
	runs []*pb.Sync
}

func (s *runsServer) GetSync(context.Context, *pb.GetSyncRequest) (*pb.Sync, error) {
	return s.runs[len(s.runs)-1], nil
}

func (s *runsServer) WatchSync(_ context.Context, req *pb.WatchSyncRequest, out godwitv1connect.SyncServiceWatchSyncServerStream) error {
	return out.Send(s.runs[req.GetRun()-1])
}

func TestWorkerReportsItsOwnRun(t *testing.T) {
	end := timestamppb.New(time.Unix(1e9, 0))
	for name, c := range map[string]struct {
		own, later *pb.Sync
		want       int32
	}{
		"a failure, and a run of other files": {&pb.Sync{Status: pb.Sync_INCOMPLETE}, &pb.Sync{Status: pb.Sync_COMPLETED, Partial: new(true)}, 1},
		"a failure, and a whole run":          {&pb.Sync{Status: pb.Sync_FAILED}, &pb.Sync{Status: pb.Sync_COMPLETED}, 2},
		"a dropped run, and its replacement":  {&pb.Sync{Status: pb.Sync_CANCELED, Reason: syncs.ReasonDropped}, &pb.Sync{Status: pb.Sync_COMPLETED}, 1},
		"a success, and a failure":            {&pb.Sync{Status: pb.Sync_COMPLETED, FinishTime: end, SuccessTime: end}, &pb.Sync{Status: pb.Sync_FAILED}, 1},
		"a resumed run, and its successor":    {&pb.Sync{Status: pb.Sync_COMPLETED, FinishTime: end}, &pb.Sync{Status: pb.Sync_FAILED}, 2},
	} {
		t.Run(name, func(t *testing.T) {
			c.own.Run = 1
			c.later.Run = 2
			handler := rpctest.Handler(&runsServer{runs: []*pb.Sync{c.own, c.later}})
			server := httptest.NewServer(handler)
			defer server.Close()
			api, err := client.New(client.Config{Servers: []string{server.URL}})
			if err != nil {
				t.Fatal(err)
			}
			r := &Runner{App: &cli.App{Stdout: io.Discard, Stderr: io.Discard}}
			got, err := KeepSyncGoing(t.Context(), r, &session.Session{Client: api}, background.SyncRun{Name: "s", Run: 1}, false, nil)
			if err != nil || got.GetRun() != c.want {
				t.Errorf("KeepSyncGoing returns run %d and %v, want run %d", got.GetRun(), err, c.want)
			}
		})
	}
}
