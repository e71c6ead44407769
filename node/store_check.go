package node

import (
	"context"
	"errors"
	"time"

	"connectrpc.com/connect/v2"
	"golang.org/x/sync/singleflight"

	"godwit/actors"
	"godwit/cluster/placement"
	"godwit/internal/panics"
	"godwit/storage"
)

// storeCheckTimeout is how long the state store may take to respond to a check.
const storeCheckTimeout = 2 * time.Second

// storeCheck reads the state store when a caller requests the node's health, because an idle node's lease takes up to
// 10 s to reveal an outage. Unlike a failed lease renewal, a failed check does not move shards.
type storeCheck struct {
	*engine
	node  *Node
	reads singleflight.Group
}

// Nodes returns all members. If the request has the Godwit-Check-Store header, it reports this node as degraded if it
// cannot read the store. The web UI polls without that header, because stores charge for each request.
func (c *storeCheck) Nodes(ctx context.Context) ([]actors.NodeStatus, error) {
	if !wantsStoreCheck(ctx) {
		return c.engine.Nodes(ctx)
	}
	checked := panics.Start(ctx, c.check)
	members, err := c.engine.Nodes(ctx)
	if <-checked == nil {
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
	call, ok := connect.CallInfoForServerContext(ctx)
	return ok && call.RequestHeader().Get("Godwit-Check-Store") != ""
}

// check reads the state store. Concurrent checks share a single read, which also picks up rollbacks detected by other
// nodes.
func (c *storeCheck) check() error {
	read := c.reads.DoChan("", func() (any, error) {
		ctx, cancel := context.WithTimeout(storage.WithPriority(c.node.killed, storage.PriorityLease), storeCheckTimeout)
		defer cancel()
		return nil, c.node.rollbacks.Refresh(ctx)
	})
	select {
	case result := <-read:
		return result.Err
	case <-time.After(storeCheckTimeout): // a read from a hung mount ignores its context
		return context.DeadlineExceeded
	}
}

// storeError returns why a recent request to the state store failed, or "".
func (n *Node) storeError() string {
	_, cause := n.storeClient.Load().LastFailure()
	return cause
}

// warnOfStore raises a warning while the state store is full. The node is not marked as degraded, because its lease
// needs no new space.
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
