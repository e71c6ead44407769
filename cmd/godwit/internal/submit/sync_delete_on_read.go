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

// deleteOnReadHintDelay is how long to wait before showing a hint about servers that delete files after they are read.
const deleteOnReadHintDelay = 5 * time.Second

// deleteOnReadHint explains to the user why a sync is slow, if the cause is a precaution taken for servers that delete
// a file once it has been read.
type deleteOnReadHint struct {
	// due is the earliest time for the next check.
	due   time.Time
	given bool
}

type syncExplainer interface {
	ExplainSync(ctx context.Context, name string) (*pb.ExplainSyncResponse, error)
}

// applies reports whether to show the hint now. The hint is shown only once.
func (h *deleteOnReadHint) applies(ctx context.Context, node syncExplainer, m *pb.Sync) bool {
	overSSH := func(at *pb.Endpoint) bool { return place.SchemeOf(at.GetUrl()).SSH }
	usesSFTP := overSSH(m.GetTemplate().GetSource()) || overSSH(m.GetTemplate().GetDestination())
	if h.given || !usesSFTP || time.Now().Before(h.due) {
		return false
	}
	why, _ := node.ExplainSync(ctx, m.GetName()) // best effort
	h.due = time.Now().Add(2 * deleteOnReadHintDelay)
	h.given = slices.ContainsFunc(why.GetReasons(), func(reason string) bool { return strings.Contains(reason, plan.MailboxLimit) })
	return h.given
}
