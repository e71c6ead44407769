package batchactor

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"godwit/actors/internal/scheduling/admission"
	"godwit/syncs/plan"
)

func (a *batchActor) onExplanation(why *admission.Explanation) {
	status := encodeStatus(a.status())
	status.Limits = a.limits(why.Text)
	for _, to := range a.explainers {
		a.Answer(to, func() proto.Message { return status })
	}
	a.explainers = nil
}

// limits describes the limits that are slowing down the batch's small-file copies. whyNoSlot is the admission actor's
// reason for not granting a slot. The result omits the sync's own settings and anything that the batch status already
// shows.
func (a *batchActor) limits(whyNoSlot string) (limits []string) {
	s := a.slot
	switch {
	case s == nil, !a.state.Exists():
		return nil
	case s.path == nil:
		return []string{whyNoSlot}
	}
	if a.cfg.Memory.Share(a.state.Spec.Name).Waits() {
		limits = append(limits, "small files are waiting for memory on this node (--memory-budget)")
	}
	t := &a.state.Spec.Template
	switch gate := a.cfg.GateLimit(t); {
	case s.path.Throttled():
		limits = append(limits, "the speed is limited by "+admission.DescribeLink(s.path.Slowest(), t))
	case gate != "":
		limits = append(limits, "the speed is limited by "+gate)
	case s.unshared.Load() && s.unfinished > s.allowed:
		limits = append(limits, plan.MailboxLimit)
	case s.blocked.Load() > 0 && t.HostKey() != "":
		limits = append(limits, fmt.Sprintf("small files are waiting for a free connection to %s (--host-connections)", t.HostKey()))
	}
	return limits
}
