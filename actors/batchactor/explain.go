package batchactor

import (
	"fmt"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"godwit/actors/internal/scheduling/admission"
	"godwit/transfer/syncs"
)

// explain asks admission why the batch waits. The sender gets its response in onExplanation.
func (l *logic) explain(ctx actor.Context, to *actor.PID) {
	l.explainers = append(l.explainers, to)
	ctx.Request(l.cfg.Admission, &admission.Explain{ID: l.At.ID})
}

func (l *logic) onExplanation(why *admission.Explanation) {
	status := encodeStatus(l.state.Status(l.slot.bytesRead()))
	status.Limits = l.limits(why.Text)
	for _, to := range l.explainers {
		l.Answer(to, func() proto.Message { return status })
	}
	l.explainers = nil
}

// limits returns what holds back the small files, given why the batch would wait for a slot. The
// settings of the sync itself, and whatever is in the status of the batch, are left out.
func (l *logic) limits(whyNoSlot string) (limits []string) {
	s := l.slot
	switch {
	case s == nil, !l.state.Exists():
		return nil
	case s.path == nil:
		return []string{whyNoSlot}
	}
	if l.cfg.Memory.Share(l.state.Spec.Name).Waits() {
		limits = append(limits, "small files wait for their share of the node's memory (--memory-budget)")
	}
	t := &l.state.Spec.Template
	gate := ""
	if l.cfg.GateLimit != nil {
		gate = l.cfg.GateLimit(t)
	}
	switch {
	case s.path.Held():
		limits = append(limits, "the speed is limited by "+admission.DescribeLink(s.path.Slowest(), t))
	case gate != "":
		limits = append(limits, "the speed is limited by "+gate)
	case s.unshared.Load() && s.unfinished > s.allowed:
		limits = append(limits, syncs.MailboxLimit)
	case s.blocked.Load() > 0 && t.HostKey() != "":
		limits = append(limits, fmt.Sprintf("small files wait for connections to %s, which all transfers share (--host-connections)", t.HostKey()))
	}
	return limits
}
