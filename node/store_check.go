package node

import (
	"context"
	"errors"
	"time"

	"connectrpc.com/connect"
	"golang.org/x/sync/singleflight"

	"godwit/actors"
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
		if m := &members[i]; m.Name == c.node.cfg.Name {
			if m.Impairment != placement.NoStore {
				m.Since = time.Now()
			}
			m.Impairment = placement.NoStore
			m.Cause = c.node.storeError()
		}
	}
	return members, err
}

// wantsStoreCheck reports whether a request has the header Godwit-Check-Store.
func wantsStoreCheck(ctx context.Context) bool {
	call, ok := connect.CallInfoForHandlerContext(ctx)
	return ok && call.RequestHeader().Get("Godwit-Check-Store") != ""
}

// start begins a check, and returns a function that waits for its result. Concurrent checks share one read, from
// which the node also learns of rollbacks that other nodes detected.
func (c *storeCheck) start() (readable func() bool) {
	// A read from a hung mount ignores its context.
	timeout := time.After(storeCheckTimeout)
	read := c.reads.DoChan("", func() (any, error) {
		ctx, cancel := context.WithTimeout(storage.WithPriority(c.node.killed, storage.PriorityLease), storeCheckTimeout)
		defer cancel()
		return nil, c.node.rollbacks.Refresh(ctx)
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

// storeError returns why a recent request to the state store failed, or "".
func (n *Node) storeError() string {
	_, cause := n.storeClient.Load().LastFailure()
	return cause
}

// warnOfStore warns while the state store is full. That does not impair the node, because its lease needs no new space.
func (n *Node) warnOfStore() {
	var err error
	switch kind, cause := n.storeClient.Load().LastFailure(); {
	case kind == storage.ErrFull:
		err = errors.New("state store is full: " + cause)
	case cause != "":
		n.tell() // the cause of an impairment may have changed
	}
	n.warn(warnStoreFull, err)
}
