package node

import (
	"context"
	"time"

	"connectrpc.com/connect"
	"golang.org/x/sync/singleflight"

	"godwit/actors"
	"godwit/actors/record"
	"godwit/cluster/placement"
	"godwit/storage"
)

// storeCheckTimeout is how long the state store may take to respond to a check.
const storeCheckTimeout = 2 * time.Second

// storeCheck reads the state store when a caller asks about the node's health, because the lease of an idle
// node takes up to 10 s to show an outage. Unlike the lease, a failed check moves no shards.
type storeCheck struct {
	*engine
	node  *Node
	reads singleflight.Group
}

// Nodes returns all members. For a request with the header Godwit-Check-Store, it marks this node as impaired if
// it cannot read the store. The web page polls without that header, because stores bill each request.
func (c *storeCheck) Nodes(ctx context.Context) ([]actors.NodeStatus, error) {
	if !wantsStoreCheck(ctx) {
		return c.engine.Nodes(ctx)
	}
	readable := c.start()
	members, err := c.engine.Nodes(ctx)
	if readable() {
		return members, err
	}
	for i := range members {
		if m := &members[i]; m.Name == c.node.cfg.Name && m.Impairment != placement.NoStore {
			m.Impairment = placement.NoStore
			m.Cause = ""
			m.Since = time.Now()
		}
	}
	return members, err
}

// wantsStoreCheck reports whether a request has the header Godwit-Check-Store.
func wantsStoreCheck(ctx context.Context) bool {
	call, ok := connect.CallInfoForHandlerContext(ctx)
	return ok && call.RequestHeader().Get("Godwit-Check-Store") != ""
}

// start begins a check, and returns a function that waits for its result. Concurrent checks share one read.
func (c *storeCheck) start() (readable func() bool) {
	// A read from a hung mount ignores its context.
	timeout := time.After(storeCheckTimeout)
	read := c.reads.DoChan("", func() (any, error) {
		ctx, cancel := context.WithTimeout(storage.WithPriority(c.node.killed, storage.PriorityLease), storeCheckTimeout)
		defer cancel()
		return c.node.records.Get(ctx, record.ClusterKey)
	})
	return func() bool {
		if len(read) > 0 { // the caller may have waited for something else until after the timeout
			timeout = nil
		}
		select {
		case result := <-read:
			return result.Err == nil
		case <-timeout:
			return false
		}
	}
}
