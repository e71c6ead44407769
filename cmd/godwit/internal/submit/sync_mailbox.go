package submit

import (
	"context"
	"slices"
	"strings"
	"time"

	pb "godwit/protos/godwit/v1"
	"godwit/syncs/plan"
	"godwit/transfer/place"
)

// mailboxHintDelay is how long a run may take before its user is told of [plan.MailboxLimit].
const mailboxHintDelay = 5 * time.Second

// mailboxHint decides when a command prints [plan.MailboxLimit].
type mailboxHint struct {
	// due is the earliest time at which the node is asked, or asked again.
	due   time.Time
	given bool
}

type syncExplainer interface {
	ExplainSync(ctx context.Context, name string) (*pb.ExplainSyncResponse, error)
}

// applies reports whether the limit holds back a run. It returns true only once.
func (h *mailboxHint) applies(ctx context.Context, node syncExplainer, m *pb.Sync) bool {
	overSSH := func(at *pb.Endpoint) bool { return place.SchemeOf(at.GetUrl()).SSH }
	usesSFTP := overSSH(m.GetTemplate().GetSource()) || overSSH(m.GetTemplate().GetDestination())
	if h.given || !usesSFTP || time.Now().Before(h.due) {
		return false
	}
	why, _ := node.ExplainSync(ctx, m.GetName()) // the run does not depend on the hint
	h.due = time.Now().Add(2 * mailboxHintDelay)
	h.given = slices.ContainsFunc(why.GetReasons(), func(reason string) bool { return strings.Contains(reason, plan.MailboxLimit) })
	return h.given
}
