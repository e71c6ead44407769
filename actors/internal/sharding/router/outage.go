package router

import (
	"errors"

	"godwit/actors/record"
	"godwit/cluster/placement"
	"godwit/transfer/errcode"
)

// ExplainOutage adds the cause to a server.stopping error if all nodes are drained or cannot reach the state store. A
// node that is waiting for the store looks just like a stopped node, except that no other node can take over. The error
// code is left unchanged, because existing clients retry after server.stopping but not after store.unavailable.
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

// storeIsDown reports whether this node cannot reach the state store and no other node can take over.
func (rt *Router) storeIsDown() bool {
	r := rt.routes.Load()
	if r == nil {
		return false
	}
	self := r.topology.Member(rt.cfg.Node)
	return self != nil && self.Impairment == placement.NoStore && !r.storeLost[self.Name]
}
