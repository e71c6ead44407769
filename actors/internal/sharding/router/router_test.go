package router

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/actors/actorstest"
	"godwit/actors/internal/base/message"
	"godwit/actors/internal/sharding/ownership"
	"godwit/actors/record"
	"godwit/cluster/placement"
	"godwit/internal/retry"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// outcome is what becomes of one call to another node.
type outcome struct {
	err    error
	result message.Result
}

var (
	done      = outcome{result: message.Result{View: &record.View{Node: "other"}}}
	moving    = outcome{result: message.Result{Err: record.NotHere("a")}}
	notFound  = outcome{result: message.Result{Err: record.NotFound("a")}}
	unreached = outcome{err: ErrNotCarriedOut}
	lost      = outcome{err: errors.New("the response was lost")}
)

// script is another node. It repeats its last outcome.
type script struct {
	outcomes []outcome
	sealer   record.Sealer
	calls    int
}

func (s *script) Call(context.Context, placement.Member, string, []byte) ([]byte, error) {
	next := s.outcomes[min(s.calls, len(s.outcomes)-1)]
	s.calls++
	if next.err != nil {
		return nil, next.err
	}
	return proto.Marshal(wireResult(&next.result, s.sealer))
}

// routerTo returns a router for which another node has all shards.
func routerTo(outcomes ...outcome) (*Router, *script) {
	records := actorstest.Records()
	other := &script{outcomes: outcomes, sealer: records.Sealer}
	rt := New(Config{
		Node:         "self",
		Peers:        other,
		Owners:       &ownership.Directory{},
		Records:      records,
		RouteTimeout: 10 * time.Second,
		CallTimeout:  time.Second,
		Random:       func() float64 { return 0.5 },
	})
	rt.SetTopology(placement.Topology{Members: []placement.Member{{Name: "other", State: placement.Alive}}}, false)
	return rt, other
}

func TestOnlySafeRequestsAreRepeated(t *testing.T) {
	pause := &message.Command{ID: "a", Event: transfer.Pause{}}
	conditional := &message.Command{ID: "a", Event: transfer.Pause{}, ETag: "1"}
	purge := &message.Command{ID: "a", Event: transfer.Purge{}}
	for _, tc := range []struct {
		name     string
		request  message.ForTransfer
		outcomes []outcome
		want     errcode.Code
	}{
		{"a shard moves", conditional, []outcome{moving, moving, done}, ""},
		{"a node is not reached", conditional, []outcome{unreached, done}, ""},
		{"a response is lost", pause, []outcome{lost, done}, ""},
		{"the ETag may have changed", conditional, []outcome{lost}, errcode.ShuttingDown},
		{"the owner refuses", pause, []outcome{notFound}, errcode.NotFound},
		{"an earlier attempt has deleted", purge, []outcome{lost, moving, notFound}, ""},
		{"no attempt can have deleted", purge, []outcome{unreached, notFound}, errcode.NotFound},
	} {
		t.Run(tc.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				rt, other := routerTo(tc.outcomes...)
				var got errcode.Code
				if _, err := rt.Request(t.Context(), tc.request); err != nil {
					got = backend.AsError(err).Code
				}
				if got != tc.want || other.calls != len(tc.outcomes) {
					t.Errorf("%q after %d calls, want %q after %d", got, other.calls, tc.want, len(tc.outcomes))
				}
			})
		})
	}
}

// slowOwner is another node that needs three seconds for a request.
type slowOwner struct{ received [][]byte }

func (s *slowOwner) Call(ctx context.Context, _ placement.Member, _ string, call []byte) ([]byte, error) {
	s.received = append(s.received, call)
	return nil, retry.Sleep(ctx, 3*time.Second)
}

func TestLongListIsSentOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		rt, _ := routerTo()
		owner := &slowOwner{}
		rt.cfg.Peers = owner
		encode := func() ([]byte, error) {
			time.Sleep(rt.cfg.RouteTimeout)
			return []byte("with the list"), nil
		}
		at := record.Address{Kind: record.KindSync, ID: "s"}
		_, err := rt.Request(t.Context(), &message.EntityRequest{At: at, Op: message.OpCreate, FullBody: encode})
		if err != nil || len(owner.received) != 1 || !strings.Contains(string(owner.received[0]), "with the list") {
			t.Errorf("got %v after sending %q, want one call with the list", err, owner.received)
		}
	})
}

func TestStoppingNodeDoesNotRetry(t *testing.T) {
	rt, other := routerTo(moving, done)
	rt.StopRetrying()
	if _, err := rt.Get(t.Context(), "a"); !errors.Is(err, record.ErrNotHere) || other.calls != 1 {
		t.Errorf("%v after %d calls", err, other.calls)
	}
}

func TestOnlyReadsFallBackToTheRecord(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		rt, _ := routerTo(unreached)
		state := actorstest.Transfer(request.Spec{ID: "a"}, transfer.PhaseIdle)
		actorstest.Write(rt.cfg.Records, &state, &recordpb.Owner{Node: "other", Incarnation: "1"})

		began := time.Now()
		res, err := rt.Explain(t.Context(), "a", nil)
		if err != nil || res.View.State.Spec.ID != "a" || len(res.Reasons) != 1 {
			t.Errorf("read: %+v, %v", res, err)
		}
		if took := time.Since(began); took < recordFallbackDelay || took > 2*recordFallbackDelay {
			t.Errorf("the read took %v", took)
		}

		began = time.Now()
		_, err = rt.Command(t.Context(), "a", transfer.Pause{}, "")
		if took := time.Since(began); !errors.Is(err, record.ErrNotHere) || took != rt.cfg.RouteTimeout {
			t.Errorf("command: %v after %v", err, took)
		}
	})
}

func TestStoreOutageIsNotBlamedOnANode(t *testing.T) {
	for _, tc := range []struct {
		name       string
		impairment placement.Impairment
		outcome    outcome
		want       errcode.Code
		cause      error
	}{
		{"the owner waits for the store", placement.NoStore, lost, errcode.ShuttingDown, record.ErrOutcomeUnknown},
		{"the owner cannot load its shard", placement.NoStore, moving, errcode.ShuttingDown, record.ErrNotHere},
		{"the owner refuses", placement.NoStore, notFound, errcode.NotFound, nil},
		{"only this node lacks the store", "", lost, errcode.ShuttingDown, record.ErrOutcomeUnknown},
	} {
		synctest.Test(t, func(t *testing.T) {
			rt, _ := routerTo(tc.outcome)
			rt.SetTopology(placement.Topology{Members: []placement.Member{
				{Name: "other", State: placement.Alive, Impairment: tc.impairment},
				{Name: "self", State: placement.Alive, Impairment: placement.NoStore},
			}}, false)
			id := "a"
			for rt.OwnerName(id) != "other" {
				id += "a"
			}
			_, err := rt.Command(t.Context(), id, transfer.Pause{}, "")
			if backend.AsError(err).Code != tc.want || (tc.cause != nil && !errors.Is(err, tc.cause)) {
				t.Errorf("%s: got %v, want %s caused by %v", tc.name, err, tc.want, tc.cause)
			}
			outage := tc.impairment == placement.NoStore && tc.cause != nil
			if text := backend.AsError(err).Message; strings.Contains(text, "state store") != outage {
				t.Errorf("%s: the message is %q", tc.name, text)
			}
		})
	}
}
