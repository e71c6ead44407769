package client_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"connectrpc.com/connect/v2"

	"godwit/client"
	pb "godwit/protos/godwit/v1"
)

func newNode(name string, s pb.Node_State, shards int32) *pb.Node {
	return &pb.Node{Name: name, State: s, Shards: shards}
}

func TestNodes(t *testing.T) {
	f := &fakeServer{nodes: []*pb.Node{newNode("n1", pb.Node_ALIVE, 3), newNode("n2", pb.Node_DEAD, 0)}}
	f.cordon = func(name string, cordoned bool) (*pb.Node, error) {
		n := newNode(name, pb.Node_ALIVE, 3)
		n.Cordoned = &cordoned
		return n, nil
	}
	c := connectTo(t, unusedURL(t), serve(t, f))
	all, err := c.Nodes(t.Context())
	if err != nil || len(all) != 2 || all[1].GetState() != pb.Node_DEAD {
		t.Errorf("Nodes: %v, %v", all, err)
	}
	if n, err := c.Node(t.Context(), "n1"); err != nil || n.GetShards() != 3 {
		t.Errorf("Node: %v, %v", n, err)
	}
	_, err = c.Node(t.Context(), "n9")
	e, ok := errors.AsType[*client.Error](err)
	if !ok || e.Code != "node.not_found" || e.ID != "n9" {
		t.Errorf("Node that nobody knows: %v", err)
	}
	if n, err := c.Cordon(t.Context(), "n1"); err != nil || !n.GetCordoned() {
		t.Errorf("Cordon: %v, %v", n, err)
	}
	if n, err := c.Uncordon(t.Context(), "n1"); err != nil || n.GetCordoned() {
		t.Errorf("Uncordon: %v, %v", n, err)
	}
}

// A drain may take longer than other calls, and continues on another server if the first one
// stops.
func TestDrainWaitsOnAnotherServer(t *testing.T) {
	first := &fakeServer{drain: func(context.Context, string) (*pb.Node, error) {
		return nil, abortConnection()
	}}
	stopping := &fakeServer{drain: func(context.Context, string) (*pb.Node, error) {
		return nil, refusal(connect.CodeUnavailable, "server.stopping", "bye", true)
	}}
	second := &fakeServer{drain: func(_ context.Context, name string) (*pb.Node, error) {
		return newNode(name, pb.Node_DRAINING, 0), nil
	}}
	c, err := client.New(client.Config{
		Servers:     []string{serve(t, first), serve(t, stopping), serve(t, second)},
		CallTimeout: time.Nanosecond, MinBackoff: time.Nanosecond, MaxBackoff: time.Nanosecond,
	})
	if err != nil {
		t.Fatal(err)
	}
	n, err := c.Drain(t.Context(), "n1")
	if err != nil || n.GetState() != pb.Node_DRAINING {
		t.Errorf("Drain: %v, %v", n, err)
	}
	for i, f := range []*fakeServer{first, stopping, second} {
		if f.callCount("drain") != 1 {
			t.Errorf("server %d was asked %d times", i, f.callCount("drain"))
		}
	}
	if _, err := c.Nodes(t.Context()); client.CodeOf(err) != client.CodeUnreachable {
		t.Errorf("another call has no time limit: %v", err)
	}
}

func TestDrainEndsWithItsContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	left := make(chan struct{})
	f := &fakeServer{drain: func(ctx context.Context, _ string) (*pb.Node, error) {
		cancel()
		<-ctx.Done()
		close(left)
		return nil, ctx.Err()
	}}
	if _, err := connectTo(t, serve(t, f)).Drain(ctx, "n1"); !errors.Is(err, context.Canceled) || client.CodeOf(err) != client.CodeInterrupted {
		t.Errorf("Drain: %v", err)
	}
	<-left
}
