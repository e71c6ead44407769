package submit

import (
	"context"
	"os"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"godwit/client"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/disk"
	"godwit/transfer/place"
)

// With --if-newer and --detach, a command should return quickly. If the server is unreachable, it therefore skips checking for
// changes and downloads the file again in the background.

const (
	// quickCheckTimeout is how long to keep retrying an unresponsive server when --detach is set.
	quickCheckTimeout = 3 * time.Second
	// quickResponseTimeout is the HTTP response timeout when --detach is set.
	quickResponseTimeout = 10 * time.Second
)

// quickCheck limits the time spent checking servers for changes when --detach is set. It is safe for concurrent use.
type quickCheck struct {
	deadline time.Time
	// reachable holds the hosts that have responded at least once.
	reachable sync.Map
}

func (r *Runner) newQuickCheck() *quickCheck {
	if !r.Detached() {
		return nil
	}
	return &quickCheck{deadline: time.Now().Add(quickCheckTimeout)}
}

// maySkipCheck reports whether a detached --if-newer download may skip checking a slow source for changes and simply
// download the file again. This is safe only if the local file has not been modified since the last download.
func (q *acquirer) maySkipCheck(last, want *pb.Transfer) bool {
	return q.quickCheck != nil && q.onlyNewer && q.derivedID && isUnmodified(localFile(q.session, want), last)
}

// isUnmodified reports whether the file at path is unchanged since it was downloaded. path may be empty.
func isUnmodified(path string, last *pb.Transfer) bool {
	if last.GetStatus() != pb.Transfer_COMPLETED || last.GetSkipped() {
		return false
	}
	info, err := os.Stat(path)
	return err == nil && info.Size() == last.GetProgress().GetBytesDone() && !disk.ChangeTime(info).After(last.GetFinishTime().AsTime())
}

// findQuickly checks whether the destination is up to date, and returns nil if the source does not respond promptly.
func (q *acquirer) findQuickly(ctx context.Context, want *pb.Transfer) (found *pb.Transfer, err error) {
	h := q.quickCheck
	limitResponseTime(want)
	hosts := [2]string{place.Of(want.GetSource().GetUrl()).Host(), place.Of(want.GetDestination().GetUrl()).Host()}
	mayRepeat := func(e *client.Error) bool {
		_, answered := h.reachable.Load(hosts)
		// Keep retrying a host that is merely throttling, since giving up would download all its remaining files again.
		return isTemporary(e) && ((answered && e.Busy) || time.Until(h.deadline) > e.RetryAfter)
	}
	err = q.withRetries(ctx, want, mayRepeat, func() (err error) {
		found, err = q.session.FindResult(ctx, want, true)
		return err
	})
	if err == nil {
		h.reachable.Store(hosts, true)
	}
	if isUnreachable(err) {
		return nil, nil
	}
	return found, err
}

// limitResponseTime sets a short response timeout on the request, unless the user specified one.
func limitResponseTime(question *pb.Transfer) {
	source := question.GetSource()
	chosen := question.GetNetwork().GetFirstByteTimeout() != nil || source.GetNetwork().GetFirstByteTimeout() != nil
	if chosen || !place.SchemeOf(source.GetUrl()).TakesHTTPOptions() {
		return
	}
	limit := &pb.Network{FirstByteTimeout: durationpb.New(quickResponseTimeout)}
	if question.GetNetwork() != nil || len(question.GetHeaders()) > 0 { // the node rejects requests that set both
		proto.Merge(question, &pb.Transfer{Network: limit})
	} else {
		proto.Merge(source, &pb.Endpoint{Network: limit})
	}
}
