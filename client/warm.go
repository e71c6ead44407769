package client

import (
	"context"
	"iter"

	pb "godwit/protos/godwit/v1"
)

// CreateWarmSet creates a warm set. If a set with the same name and settings already exists, it is returned instead. If
// the settings differ, the call fails with "id.conflict". If the webhook has no secret, the server generates one and
// returns it only in this response.
func (c *Client) CreateWarmSet(ctx context.Context, s *pb.WarmSet) (*pb.WarmSet, error) {
	return call[*pb.WarmSet](ctx, c, operation{name: "create warm set", id: s.GetName()}, &pb.CreateWarmSetRequest{WarmSet: s})
}

// ReplaceWarmSet is like [Client.CreateWarmSet], but applies the new settings to an existing set.
func (c *Client) ReplaceWarmSet(ctx context.Context, s *pb.WarmSet) (*pb.WarmSet, error) {
	return call[*pb.WarmSet](ctx, c, operation{name: "replace warm set", id: s.GetName()}, &pb.CreateWarmSetRequest{WarmSet: s, Replace: true})
}

// WarmSet returns a warm set, including its items. It fails with "warm.not_found" if there is no such set.
func (c *Client) WarmSet(ctx context.Context, name string) (*pb.WarmSet, error) {
	return call[*pb.WarmSet](ctx, c, operation{name: "get warm set", id: name}, &pb.GetWarmSetRequest{Name: name})
}

// ExplainWarmSet is like [Client.WarmSet], but also returns the quotas and limits that are delaying the current run.
func (c *Client) ExplainWarmSet(ctx context.Context, name string) (*pb.WarmSet, error) {
	return call[*pb.WarmSet](ctx, c, operation{name: "get warm set", id: name}, &pb.GetWarmSetRequest{Name: name, Explain: true})
}

// WarmSets yields all warm sets without their items, ordered by name. An error ends the sequence.
func (c *Client) WarmSets(ctx context.Context) iter.Seq2[*pb.WarmSet, error] {
	return pages("", func(token string) ([]*pb.WarmSet, string, error) {
		page, err := call[*pb.ListWarmSetsResponse](ctx, c, operation{name: "list warm sets"}, &pb.ListWarmSetsRequest{PageSize: pageSize, PageToken: token})
		return page.GetWarmSets(), page.GetNextPageToken(), err
	})
}

// RunWarmSet starts a run of a warm set, unless a run is in progress.
func (c *Client) RunWarmSet(ctx context.Context, name string) (*pb.WarmSet, error) {
	return call[*pb.WarmSet](ctx, c, operation{name: "run warm set", id: name}, &pb.RunWarmSetRequest{Name: name})
}

// DeleteWarmSet removes a warm set and cancels its unfinished downloads. Downloaded files are kept.
func (c *Client) DeleteWarmSet(ctx context.Context, name string) error {
	_, err := call[*pb.DeleteWarmSetResponse](ctx, c, operation{name: "delete warm set", id: name}, &pb.DeleteWarmSetRequest{Name: name})
	return err
}

// WaitWarmSet waits until a warm set has no run in progress, and returns the set. A failed run is not returned as an
// error. Like [Client.Watch], it tolerates unresponsive servers. Canceling ctx does not affect the run.
func (c *Client) WaitWarmSet(ctx context.Context, name string) (*pb.WarmSet, error) {
	return waitFor(ctx, c, operation{name: "wait for warm set", id: name},
		func() (*pb.WarmSet, error) { return c.WarmSet(ctx, name) },
		func(s *pb.WarmSet) bool { return !s.GetRunning() })
}
