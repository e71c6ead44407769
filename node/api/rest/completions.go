package rest

import (
	"context"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	pb "godwit/protos/godwit/v1"
)

// Completions provides completion groups.
type Completions interface {
	GetCompletionGroup(context.Context, *connect.Request[pb.GetCompletionGroupRequest]) (*connect.Response[pb.CompletionGroup], error)
}

// completion returns the source for a completion group, which ends with the group.
func (g get) completion(id string) source {
	return func(ctx context.Context, send func(string, proto.Message) error) error {
		ticker := time.NewTicker(pollInterval)
		defer ticker.Stop()
		var last *pb.CompletionGroup
		for {
			res, err := g.Completions.GetCompletionGroup(ctx, connect.NewRequest(&pb.GetCompletionGroupRequest{Id: id}))
			if err != nil {
				return err
			}
			if !proto.Equal(last, res.Msg) {
				last = res.Msg
				err = send("", last)
			}
			if err != nil || hasEnded(last) {
				return err
			}
			select {
			case <-ticker.C:
			case <-ctx.Done():
				return context.Cause(ctx)
			}
		}
	}
}

func hasEnded(g *pb.CompletionGroup) bool {
	return g.GetStatus() == pb.CompletionGroup_DONE || g.GetStatus() == pb.CompletionGroup_FAILED
}
