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

// A repeated command asks its server whether anything is left to do. With --if-newer and --detach, it may give up on a
// server that is away, and download the file again in the background.

const (
	// hurriedWait is how long after its start a detached command repeats a question to a server that has answered none.
	hurriedWait = 3 * time.Second
	// hurriedResponse is how long it waits for the response of a web server.
	hurriedResponse = 10 * time.Second
)

// hurry limits the retries of a detached command. It is safe for concurrent use.
type hurry struct {
	deadline time.Time
	// answered has the hosts that have answered a question. They are only busy if they refuse another, and giving up
	// on them would fetch the rest of a long list again.
	answered sync.Map
}

// newHurry returns nil for a command that waits.
func (r *Runner) newHurry() *hurry {
	if !r.Detached() {
		return nil
	}
	return &hurry{deadline: time.Now().Add(hurriedWait)}
}

// mayHurry reports whether the command may do without the answer of its server. The download then overwrites the file
// unasked, so that file must be godwit's own: with an answer, the command might have kept anybody else's.
func (q *acquirer) mayHurry(last, want *pb.Transfer) bool {
	return q.hurry != nil && q.onlyNewer && q.derivedID && isUntouchedResult(localFile(q.session, want), last)
}

// isUntouchedResult reports whether the file at path, which may be "", is as the download last has written it.
func isUntouchedResult(path string, last *pb.Transfer) bool {
	if last.GetStatus() != pb.Transfer_COMPLETED || last.GetSkipped() {
		return false
	}
	info, err := os.Stat(path)
	return err == nil && info.Size() == last.GetProgress().GetBytesDone() && !disk.ChangeTime(info).After(last.GetFinishTime().AsTime())
}

// findInHurry is [acquirer.findResult] for a command that [acquirer.mayHurry]. It finds nothing if the server is away.
func (q *acquirer) findInHurry(ctx context.Context, want *pb.Transfer) (found *pb.Transfer, err error) {
	h := q.hurry
	limitResponseTime(want)
	hosts := [2]string{place.Of(want.GetSource().GetUrl()).Host(), place.Of(want.GetDestination().GetUrl()).Host()}
	mayRepeat := func(e *client.Error) bool {
		_, answered := h.answered.Load(hosts)
		return isTemporary(e) && ((answered && e.Busy) || time.Until(h.deadline) > e.RetryAfter)
	}
	err = q.withRetries(ctx, want, mayRepeat, func() (err error) {
		found, err = q.session.FindResult(ctx, want, true)
		return err
	})
	if err == nil {
		h.answered.Store(hosts, true)
	}
	if isAway(err) {
		return nil, nil
	}
	return found, err
}

// limitResponseTime shortens the wait for the response to a question, unless the user has said how long to wait.
func limitResponseTime(question *pb.Transfer) {
	source := question.GetSource()
	chosen := question.GetNetwork().GetFirstByteTimeout() != nil || source.GetNetwork().GetFirstByteTimeout() != nil
	if chosen || !place.SchemeOf(source.GetUrl()).TakesHTTPOptions() {
		return
	}
	limit := &pb.Network{FirstByteTimeout: durationpb.New(hurriedResponse)}
	if question.GetNetwork() != nil || len(question.GetHeaders()) > 0 { // the node refuses settings in both places
		proto.Merge(question, &pb.Transfer{Network: limit})
	} else {
		proto.Merge(source, &pb.Endpoint{Network: limit})
	}
}
