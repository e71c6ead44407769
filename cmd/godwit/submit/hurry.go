package submit

import (
	"context"
	"errors"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"godwit/client"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/place"
)

// A repeated command asks its servers whether anything is left to do. With --detach, it does not wait for one that is away.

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

// askServer repeats a question about the places of want after temporary errors. It returns the last error.
func (q *acquirer) askServer(ctx context.Context, want *pb.Transfer, ask func() error) error {
	h := q.hurry
	if h == nil {
		return q.withRetries(ctx, want, isTemporary, ask)
	}
	hosts := [2]string{place.Of(want.GetSource().GetUrl()).Host(), place.Of(want.GetDestination().GetUrl()).Host()}
	mayRepeat := func(e *client.Error) bool {
		_, answered := h.answered.Load(hosts)
		return isTemporary(e) && ((answered && e.Busy) || time.Until(h.deadline) > e.RetryAfter)
	}
	err := q.withRetries(ctx, want, mayRepeat, ask)
	if err == nil {
		h.answered.Store(hosts, true)
	}
	return err
}

// leavesToTransfer reports whether a detached command creates its transfer after a question has failed with err.
func (q *acquirer) leavesToTransfer(err error) bool {
	refusal, refused := errors.AsType[*client.Error](err)
	return q.hurry != nil && q.onlyNewer && refused && isTemporary(refusal)
}

// limitResponseTime changes the question of a detached command with --if-newer, unless the user has said how long to wait.
func (q *acquirer) limitResponseTime(question *pb.Transfer) {
	source := question.GetSource()
	chosen := question.GetNetwork().GetFirstByteTimeout() != nil || source.GetNetwork().GetFirstByteTimeout() != nil
	if q.hurry == nil || !q.onlyNewer || chosen || !place.SchemeOf(source.GetUrl()).TakesHTTPOptions() {
		return
	}
	limit := &pb.Network{FirstByteTimeout: durationpb.New(hurriedResponse)}
	if question.GetNetwork() != nil || len(question.GetHeaders()) > 0 { // the node refuses settings in both places
		proto.Merge(question, &pb.Transfer{Network: limit})
	} else {
		proto.Merge(source, &pb.Endpoint{Network: limit})
	}
}
