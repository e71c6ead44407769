package rest

import (
	"context"

	"google.golang.org/protobuf/proto"

	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

// Syncs provides the streams of syncs.
type Syncs interface {
	// FollowRun sends the messages of WatchSync.
	FollowRun(ctx context.Context, req *pb.WatchSyncRequest, send func(*pb.Sync) error) error
	// Report sends the messages of ListSyncEntries.
	Report(ctx context.Context, req *pb.ListSyncEntriesRequest, send func(*pb.ListSyncEntriesResponse) error) error
}

func errNoSyncs() *errcode.Error {
	return errcode.Errorf(errcode.Path, "syncs are not available on this node")
}

// syncRun returns the source for the run of a sync that was requested last.
func (g get) syncRun(name string) (source, *errcode.Error) {
	if g.Syncs == nil {
		return nil, errNoSyncs()
	}
	return func(ctx context.Context, send func(string, proto.Message) error) error {
		return g.Syncs.FollowRun(ctx, &pb.WatchSyncRequest{Name: name}, func(m *pb.Sync) error { return send("", m) })
	}, nil
}

// syncReport returns the source for the report of a run: one message for each entry.
func (g get) syncReport(body []byte) (source, *errcode.Error) {
	if g.Syncs == nil {
		return nil, errNoSyncs()
	}
	req := &pb.ListSyncEntriesRequest{}
	e := translate.ReadJSON(body, req)
	return func(ctx context.Context, send func(string, proto.Message) error) error {
		return g.Syncs.Report(ctx, req, func(page *pb.ListSyncEntriesResponse) error {
			for _, entry := range page.GetEntries() {
				if err := send("", entry); err != nil {
					return err
				}
			}
			return nil
		})
	}, e
}
