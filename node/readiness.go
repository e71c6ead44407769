package node

import (
	"sync/atomic"

	"godwit/cluster/placement"
	"godwit/transfer/errcode"
)

var (
	errStarting = errcode.Errorf(errcode.ShuttingDown, "node is starting")
	errDraining = errcode.Errorf(errcode.ShuttingDown, "node is draining")
	errApart    = errcode.Errorf(errcode.ShuttingDown, "node has not joined the cluster yet")
	errStopping = errcode.Errorf(errcode.ShuttingDown, "node is stopping")
)

// readiness tracks why a node is not ready, if it is not. A node goes from starting to ready to stopping, never back,
// and may drain in between.
type readiness struct {
	reason   atomic.Pointer[errcode.Error]
	draining atomic.Bool
	// apart is set from startup until the node has joined another node or determined that no others are running.
	apart atomic.Bool
	// impaired is the reason why callers should use another node, or nil.
	impaired atomic.Pointer[errcode.Error]
	// became is closed when the node becomes ready.
	became chan struct{}
}

func newReadiness() *readiness {
	r := &readiness{became: make(chan struct{})}
	r.reason.Store(errStarting)
	return r
}

func (r *readiness) ready() {
	if r.reason.CompareAndSwap(errStarting, nil) {
		close(r.became)
	}
}

// started returns an error until the node becomes ready for the first time.
func (r *readiness) started() error {
	select {
	case <-r.became:
		return nil
	default:
		return errStarting
	}
}

func (r *readiness) drain(on bool) { r.draining.Store(on) }

// impair marks the node as not ready because of the given impairment, or clears the mark if i is empty. A node that is
// merely short of disk space or memory stays ready.
func (r *readiness) impair(i placement.Impairment) {
	if i == "" || i == placement.Shortage {
		r.impaired.Store(nil)
		return
	}
	r.impaired.Store(errcode.Errorf(errcode.ShuttingDown, "node is degraded: %s", i.Describe()))
}

func (r *readiness) stopping() { r.reason.Store(errStopping) }

// check returns an API error if the node is not ready.
func (r *readiness) check() error {
	if reason := r.reason.Load(); reason != nil {
		return reason
	}
	if r.draining.Load() {
		return errDraining
	}
	if r.apart.Load() {
		return errApart
	}
	if reason := r.impaired.Load(); reason != nil {
		return reason
	}
	return nil
}
