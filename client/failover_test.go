package client_test

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/types/known/timestamppb"

	"godwit/client"
	"godwit/internal/speedtest"
	"godwit/node/api/rpctest"
	pb "godwit/protos/godwit/v1"
)

func TestAnErrorNamesAllServers(t *testing.T) {
	speedtest.Full(t)
	gone := unusedURL(t)
	bad := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusBadGateway)
	}))
	defer bad.Close()
	c := connectTo(t, gone, bad.URL)
	_, err := c.Get(t.Context(), "a")
	for _, want := range []string{"2 servers", gone + ": ", bad.URL + ": ", "refused"} {
		if client.CodeOf(err) != client.CodeUnreachable || !strings.Contains(err.Error(), want) {
			t.Errorf("Get: %v does not say %q", err, want)
		}
	}
	if !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("Get: %v has no cause", err)
	}
	c, err = client.New(client.Config{Servers: []string{gone, bad.URL}, MinBackoff: 1, MaxBackoff: 1, ReconnectFor: 1})
	if err != nil {
		t.Fatal(err)
	}
	// ReconnectFor may expire before every server has been tried.
	for _, err := range c.Watch(t.Context(), "a") {
		if client.CodeOf(err) != client.CodeUnreachable || !strings.Contains(err.Error(), gone) {
			t.Errorf("Watch: %v", err)
		}
	}
	// An error that a server has returned takes precedence.
	stopping := serve(t, &fakeServer{retry: func(string) (*pb.Transfer, error) {
		return nil, refusal(connect.CodeUnavailable, "server.stopping", "the node is starting", true)
	}})
	c, err = client.New(client.Config{Servers: []string{gone, stopping}, CallTimeout: time.Second})
	if err != nil {
		t.Fatal(err)
	}
	if _, err = c.Retry(t.Context(), "a"); client.CodeOf(err) != "server.stopping" || !strings.Contains(err.Error(), gone) {
		t.Errorf("Retry: %v", err)
	}
}

// Each server is tried equally often, a few times.
func TestCallsGoRoundAFewTimes(t *testing.T) {
	broken := func() *fakeServer {
		return &fakeServer{create: func(*pb.CreateTransferRequest) (*pb.Transfer, error) { return nil, abortConnection() }}
	}
	first := broken()
	second := broken()
	c := connectTo(t, serve(t, first), unusedURL(t), serve(t, second))
	if _, err := c.Create(t.Context(), &pb.Transfer{Id: "a"}, true); client.CodeOf(err) != client.CodeUnreachable {
		t.Errorf("Create: %v", err)
	}
	a := first.callCount("create")
	b := second.callCount("create")
	if a != b || a < 2 || a > 5 {
		t.Errorf("%d and %d tries", a, b)
	}
}

// If one server cannot reach a node, another one may.
func TestCallsMoveOnFromAServerThatCannotReachANode(t *testing.T) {
	cutOff := &fakeServer{
		cordon: func(string, bool) (*pb.Node, error) {
			return nil, refusal(connect.CodeUnavailable, "node.unreachable", "n1 does not answer", true)
		},
		retry: func(string) (*pb.Transfer, error) {
			return nil, refusal(connect.CodeUnavailable, "node.unreachable", "n1 does not answer", true)
		},
	}
	near := &fakeServer{
		cordon: func(name string, _ bool) (*pb.Node, error) { return newNode(name, pb.Node_ALIVE, 1), nil },
		retry:  func(id string) (*pb.Transfer, error) { return transferIn(id, pb.Transfer_QUEUED, 0), nil },
	}
	if _, err := connectTo(t, serve(t, cutOff), serve(t, near)).Cordon(t.Context(), "n1"); err != nil {
		t.Errorf("Cordon: %v", err)
	}
	_, err := connectTo(t, serve(t, cutOff), serve(t, near)).Retry(t.Context(), "a")
	if client.CodeOf(err) != "node.unreachable" || near.callCount("retry") != 0 {
		t.Errorf("Retry after an unknown outcome: %v, sent on %d times", err, near.callCount("retry"))
	}
}

func endedTransfer(id string, s pb.Transfer_Status, second int64) *pb.Transfer {
	t := transferIn(id, s, 1)
	t.FinishTime = &timestamppb.Timestamp{Seconds: second}
	return t
}

// collectWatch returns the states that a watch yields, until it ends or enough were seen.
func collectWatch(t *testing.T, enough int, c *client.Client, ids ...string) (seen []string) {
	t.Helper()
	for tr, err := range c.Watch(t.Context(), ids...) {
		if err != nil {
			t.Fatal(err)
		}
		seen = append(seen, tr.GetId()+" "+tr.GetStatus().String())
		if len(seen) == enough {
			break
		}
	}
	return seen
}

// The watched server dies; the next server reports how the transfer ended.
func TestWatchGoesOnWhereTheNextServerIs(t *testing.T) {
	first := httptest.NewServer(rpctest.Handler(&fakeServer{watch: func(ctx context.Context, _ []string, send func(*pb.Transfer)) error {
		send(transferIn("a", pb.Transfer_RUNNING, 1))
		<-ctx.Done()
		return ctx.Err()
	}}))
	defer first.Close()
	second := &fakeServer{watch: func(_ context.Context, _ []string, send func(*pb.Transfer)) error {
		send(endedTransfer("a", pb.Transfer_COMPLETED, 1))
		return nil
	}}
	c := connectTo(t, first.URL, serve(t, second))
	var last pb.Transfer_Status
	for tr, err := range c.Watch(t.Context(), "a") {
		if err != nil {
			t.Fatal(err)
		}
		last = tr.GetStatus()
		first.CloseClientConnections()
		first.Listener.Close()
	}
	if last != pb.Transfer_COMPLETED || second.callCount("watch") != 1 {
		t.Errorf("%v after %d streams on the second server", last, second.callCount("watch"))
	}
}

// After a reconnect, a watch of all transfers gets all states again, including those of ended
// transfers.
func TestWatchYieldsAnEndOnce(t *testing.T) {
	first := &fakeServer{watch: func(_ context.Context, _ []string, send func(*pb.Transfer)) error {
		send(endedTransfer("a", pb.Transfer_COMPLETED, 1))
		send(endedTransfer("b", pb.Transfer_FAILED, 1))
		send(transferIn("c", pb.Transfer_RUNNING, 1))
		return abortConnection()
	}}
	second := &fakeServer{watch: func(ctx context.Context, _ []string, send func(*pb.Transfer)) error {
		send(endedTransfer("a", pb.Transfer_COMPLETED, 1))
		send(endedTransfer("b", pb.Transfer_FAILED, 2)) // retried, and failed again
		send(endedTransfer("c", pb.Transfer_COMPLETED, 2))
		send(endedTransfer("c", pb.Transfer_COMPLETED, 2))
		send(transferIn("d", pb.Transfer_QUEUED, 0))
		<-ctx.Done()
		return ctx.Err()
	}}
	got := collectWatch(t, 6, connectTo(t, serve(t, first), serve(t, second)))
	want := []string{"a COMPLETED", "b FAILED", "c RUNNING", "b FAILED", "c COMPLETED", "d QUEUED"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// If a failed transfer is retried while the watch still waits for other transfers, the watch also
// yields the transfer's second final state.
func TestWatchFollowsARetry(t *testing.T) {
	first := &fakeServer{watch: func(_ context.Context, _ []string, send func(*pb.Transfer)) error {
		send(endedTransfer("a", pb.Transfer_FAILED, 1))
		send(transferIn("b", pb.Transfer_RUNNING, 1))
		send(transferIn("a", pb.Transfer_RUNNING, 1))
		send(endedTransfer("b", pb.Transfer_COMPLETED, 2))
		return abortConnection()
	}}
	asked := make(chan []string, 1)
	second := &fakeServer{watch: func(_ context.Context, ids []string, send func(*pb.Transfer)) error {
		asked <- ids
		send(endedTransfer("a", pb.Transfer_FAILED, 3))
		return nil
	}}
	got := collectWatch(t, 0, connectTo(t, serve(t, first), serve(t, second)), "a", "b")
	want := []string{"a FAILED", "b RUNNING", "a RUNNING", "b COMPLETED", "a FAILED"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if ids := <-asked; !slices.Equal(ids, []string{"a"}) {
		t.Errorf("the second server was asked for %q", ids)
	}
}
