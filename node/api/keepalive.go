package api

import (
	"cmp"
	"context"
	"time"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/proto"

	"godwit/internal/panics"
	"godwit/node/api/rest"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
)

// fillers lists the streaming methods that need keep-alives, each with the message to send initially while the stream
// is idle. WatchTransfers needs none, because nodes that listen for peers resend transfer states every few seconds, and
// the Go client reconnects.
var fillers = map[string]proto.Message{
	godwitv1connect.PlaceServiceListEntriesProcedure:     &pb.ListEntriesResponse{},
	godwitv1connect.PlaceServiceComparePlacesProcedure:   &pb.ComparePlacesResponse{},
	godwitv1connect.PlaceServicePlanRemovalProcedure:     &pb.PlanRemovalResponse{},
	godwitv1connect.SyncServiceListSyncEntriesProcedure:  &pb.ListSyncEntriesResponse{},
	godwitv1connect.SyncServiceVerifySyncProcedure:       &pb.ListSyncEntriesResponse{},
	godwitv1connect.SyncServiceWatchSyncProcedure:        nil,
	godwitv1connect.TransferServiceReadTransferProcedure: &pb.ReadTransferResponse{},
}

// keptAlive serves a stream so that proxies neither buffer its messages nor close it while it is idle.
func keptAlive(ctx context.Context, spec connect.Spec, stream connect.ServerStream, next connect.ServerFunc) (err error) {
	call, _ := connect.CallInfoForServerContext(ctx)
	call.ResponseHeader().Set(rest.BufferingHeader, "no")
	filler, fills := fillers[spec.Procedure]
	if !fills {
		return next(ctx, spec, stream)
	}
	filled := &filledStream{ServerStream: stream, busy: make(chan struct{}, 1), filler: filler}
	filling, stop := context.WithCancel(ctx)
	ended := panics.Start(ctx, func() error { return filled.fill(filling) })
	defer func() {
		stop()
		err = cmp.Or(err, <-ended)
	}()
	return next(ctx, spec, filled)
}

// filledStream is a stream that sends keep-alive messages while it is idle.
type filledStream struct {
	connect.ServerStream
	// busy is a mutex that guards the stream and the fields below.
	busy   chan struct{}
	filler proto.Message
	quiet  bool
}

// Send implements [connect.ServerStream].
func (c *filledStream) Send(message any) error {
	c.busy <- struct{}{}
	defer func() { <-c.busy }()
	c.quiet = false
	// Repeat the latest state and counts in keep-alive messages, because an empty message would make clients discard
	// them.
	switch m := message.(type) {
	case *pb.Sync:
		c.filler = m
	case *pb.ComparePlacesResponse:
		if m.GetCounts() != nil {
			c.filler = &pb.ComparePlacesResponse{Counts: proto.CloneOf(m.GetCounts())}
		}
	}
	return c.ServerStream.Send(message)
}

// fill sends a keep-alive message after each idle interval, until ctx is done or a send fails.
func (c *filledStream) fill(ctx context.Context) (err error) {
	tick := time.Tick(rest.KeepAliveInterval)
	for err == nil {
		select {
		case <-ctx.Done():
			return nil
		case <-tick:
		}
		c.busy <- struct{}{}
		if c.quiet && c.filler != nil {
			err = c.ServerStream.Send(c.filler)
		}
		c.quiet = true
		<-c.busy
	}
	return err
}
