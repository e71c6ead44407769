package syncactor_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/syncs"
	"godwit/syncs/plan"
)

// createSpy records the size of the body of a create request. If remote is set, it passes on only what another node
// would receive.
type createSpy struct {
	entity.Requester
	remote bool
	size   int
}

func (s *createSpy) Request(ctx context.Context, msg message.ForTransfer) (_ *message.Result, err error) {
	r := msg.(*message.EntityRequest)
	if r.Op != message.OpCreate {
		return s.Requester.Request(ctx, r)
	}
	if s.remote {
		sent := &message.EntityRequest{At: r.At, Op: r.Op}
		if sent.Body, err = r.FullBody(); err != nil {
			return nil, err
		}
		r = sent
	}
	s.size = len(r.Body)
	return s.Requester.Request(ctx, r)
}

func TestLongListIsEncodedOnlyForAnotherNode(t *testing.T) {
	for _, remote := range []bool{false, true} {
		t.Run(fmt.Sprint("remote ", remote), func(t *testing.T) {
			inInbox(t, func(in *inbox) {
				in.put("a", "unlisted")
				in.start()
				requests := *in.sys.Syncs()
				spy := &createSpy{Requester: requests.Router, remote: remote}
				requests.Router = spy
				_, err := requests.Update(in.Context(), "s", func(old *plan.Spec) (*plan.Spec, error) {
					next := *old
					next.Filter.Files = longList("a")
					next, invalid := old.Updated(next, nil)
					if invalid != nil {
						return nil, invalid
					}
					return &next, nil
				})
				if err != nil || (spy.size > 1<<20) != remote {
					in.Fatalf("got a body of %d bytes and %v", spy.size, err)
				}
				if pieces := in.listPieces(); len(pieces) != 1 {
					in.Errorf("the store has the lists %q; want one", pieces)
				}
				if _, err := requests.Run(in.Context(), "s", false); err != nil {
					in.Fatal(err)
				}
				in.want(in.after(time.Minute), syncs.StatusIncomplete, "unlisted", "a")
			})
		})
	}
}
