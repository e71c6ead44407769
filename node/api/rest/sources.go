package rest

import (
	"context"
	"net/http"
	"time"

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

// syncRun returns a source that streams updates for the most recently requested run of the named sync.
func (g get) syncRun(name string) (source, *errcode.Error) {
	if g.Syncs == nil {
		return nil, errNoSyncs()
	}
	return func(ctx context.Context, send func(string, proto.Message) error) error {
		return g.Syncs.FollowRun(ctx, &pb.WatchSyncRequest{Name: name}, func(m *pb.Sync) error { return send("", m) })
	}, nil
}

// syncReport returns a source that streams a sync run's report, one message per entry.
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

// Completions provides completion groups.
type Completions interface {
	GetCompletionGroup(context.Context, *pb.GetCompletionGroupRequest) (*pb.CompletionGroup, error)
}

// completion returns a source that streams updates for a completion group until the group finishes.
func (g get) completion(id string) source {
	return func(ctx context.Context, send func(string, proto.Message) error) error {
		tick := time.Tick(pollInterval)
		var last *pb.CompletionGroup
		for {
			res, err := g.Completions.GetCompletionGroup(ctx, &pb.GetCompletionGroupRequest{Id: id})
			if err != nil {
				return err
			}
			if !proto.Equal(last, res) {
				last = res
				err = send("", last)
			}
			if err != nil || hasEnded(last) {
				return err
			}
			select {
			case <-tick:
			case <-ctx.Done():
				return context.Cause(ctx)
			}
		}
	}
}

func hasEnded(g *pb.CompletionGroup) bool {
	return g.GetStatus() == pb.CompletionGroup_DONE || g.GetStatus() == pb.CompletionGroup_FAILED
}

// entries returns a source that streams a directory listing, one message per entry.
func (g get) entries(r *http.Request, body []byte) (source, *errcode.Error) {
	// Unlike other routes, this one makes the node contact a server, so cross-origin requests are rejected.
	if http.NewCrossOriginProtection().Check(rpcRequest(r, g.route.Procedure, body)) != nil {
		return nil, errcode.Errorf(errcode.Origin, "cross-origin requests are not allowed")
	}
	req := &pb.ListEntriesRequest{}
	e := translate.ReadJSON(body, req)
	return func(ctx context.Context, send func(string, proto.Message) error) error {
		return g.Entries(ctx, req, func(entry *pb.Entry) error { return send("", entry) })
	}, e
}
