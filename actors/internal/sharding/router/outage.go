package router

import (
	"errors"

	"godwit/actors/record"
	"godwit/cluster/placement"
	"godwit/transfer/errcode"
)

// ExplainOutage names the cause of server.stopping while all nodes are drained or lack the state store. A node
// that waits for the store does not respond, just like a node that has stopped, but no other node can help. The code stays,
// because released clients repeat a call after server.stopping and not after store.unavailable.
func (rt *Router) ExplainOutage(err *errcode.Error) *errcode.Error {
	if err.Code != errcode.ShuttingDown || rt.stopping.Load() {
		return err
	}
	e := &errcode.Error{
		Code:    err.Code,
		Reason:  err.Reason,
		Op:      err.Op,
		Subject: err.Subject,
		Err:     err,
	}
	switch t := rt.Topology(); {
	case rt.storeIsDown():
		e.Message = "state store is unavailable and all jobs are suspended"
	case t != nil && len(placement.Eligible(t.Members)) == 0:
		e.Message = "cannot accept jobs: all nodes are draining; run 'godwit node uncordon " + rt.cfg.Node + "'"
	default:
		return err
	}
	if !errors.Is(err, record.ErrNotHere) {
		e.Message += "; check the current state to see whether the request took effect"
	}
	return e
}

// storeIsDown reports whether this node has lost the state store, and no other node can work in its place.
func (rt *Router) storeIsDown() bool {
	r := rt.routes.Load()
	if r == nil {
		return false
	}
	self := r.topology.Member(rt.cfg.Node)
	return self != nil && self.Impairment == placement.NoStore && !r.storeLost[self.Name]
}
