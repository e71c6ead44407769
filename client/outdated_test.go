package client_test

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/types/known/durationpb"

	"godwit/client"
	pb "godwit/protos/godwit/v1"
)

// earlierServer starts a server that knows no namespaces, total rates or limits of hosts, and counts the
// requests that it executes.
func earlierServer(t *testing.T) (url string, executed *atomic.Int64) {
	t.Helper()
	executed = &atomic.Int64{}
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		switch {
		case strings.Contains(r.URL.Path, "TeamService"):
			_ = connect.NewErrorWriter().Write(w, r, refusal(connect.CodeNotFound, "request.path", "no such method", false))
		case strings.HasSuffix(r.URL.Path, "/NameSync"):
			_ = connect.NewErrorWriter().Write(w, r, refusal(connect.CodeNotFound, "request.path", "no such method", false))
		case bytes.Contains(body, []byte(`"totalRate"`)):
			_ = connect.NewErrorWriter().Write(w, r, refusal(connect.CodeInvalidArgument, "request.json", "unknown field totalRate", false))
		case bytes.Contains(body, []byte(`"hostLimits"`)):
			_ = connect.NewErrorWriter().Write(w, r, refusal(connect.CodeInvalidArgument, "request.json", "unknown field hostLimits", false))
		default:
			executed.Add(1)
			w.Header().Set("Content-Type", "application/proto")
		}
	}))
	t.Cleanup(s.Close)
	return s.URL, executed
}

func connectIn(t *testing.T, namespace string, servers ...string) *client.Client {
	t.Helper()
	c, err := client.New(client.Config{Servers: servers, Namespace: namespace})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func wantOutdated(t *testing.T, err error) {
	t.Helper()
	if client.CodeOf(err) != "node.outdated" {
		t.Errorf("got %v, want node.outdated", err)
	}
}

func TestNamespaceIsCheckedOncePerServer(t *testing.T) {
	var requests atomic.Int64
	current := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		requests.Add(1)
		w.Header().Set("Content-Type", "application/proto")
	}))
	earlier, executed := earlierServer(t)
	c := connectIn(t, "ml", current.URL, earlier)
	for range 2 {
		if _, err := c.Get(t.Context(), "a"); err != nil {
			t.Error(err)
		}
	}
	if requests.Load() != 3 {
		t.Errorf("two calls took %d requests, want 3", requests.Load())
	}
	current.Close()

	_, err := c.Pause(t.Context(), "a")
	wantOutdated(t, err)
	_, err = c.Content(t.Context(), "a")
	wantOutdated(t, err)
	_, _, err = c.Spool(t.Context(), strings.NewReader("data"))
	wantOutdated(t, err)
	for _, err := range c.Watch(t.Context(), "a") {
		wantOutdated(t, err)
	}
	if executed.Load() != 0 {
		t.Errorf("the earlier server executed %d requests", executed.Load())
	}
}

func TestEarlierServerRefusesOnlyUnknownOptions(t *testing.T) {
	earlier, executed := earlierServer(t)
	c := connectIn(t, "default", earlier)
	limited := &pb.Transfer{TotalRate: "1K"}
	_, err := c.Create(t.Context(), limited, true)
	wantOutdated(t, err)

	// Together they fit into a binary request, but not into a JSON request.
	limited.TotalRateKey = strings.Repeat(`"`, 450<<10)
	_, err = c.CreateMany(t.Context(), &pb.CreateTransfersRequest{Transfers: []*pb.Transfer{limited, limited}})
	wantOutdated(t, err)

	// No server accepts these as JSON.
	for _, key := range []string{"\uFFFD", strings.Repeat(`"`, 800<<10)} {
		limited.TotalRateKey = key
		_, err = c.CreateMany(t.Context(), &pb.CreateTransfersRequest{Transfers: []*pb.Transfer{limited, {}}})
		wantOutdated(t, err)
	}

	if _, err := c.Create(t.Context(), &pb.Transfer{}, true); err != nil || executed.Load() != 1 {
		t.Errorf("an ordinary transfer: %v; %d requests were executed, want 1", err, executed.Load())
	}
}

func TestEarlierServerDoesNotIgnoreHostLimits(t *testing.T) {
	earlier, executed := earlierServer(t)
	c := connectIn(t, "default", earlier)
	limited := &pb.Endpoint{HostLimits: &pb.HostLimits{RequestRate: 1}}
	_, err := c.Create(t.Context(), &pb.Transfer{Source: limited}, true)
	wantOutdated(t, err)
	_, err = c.CreateRemote(t.Context(), &pb.Remote{HostLimits: limited.GetHostLimits()})
	wantOutdated(t, err)
	for _, err := range c.Entries(t.Context(), &pb.ListEntriesRequest{Place: limited}) {
		wantOutdated(t, err)
	}
	for _, err := range c.ComparePlaces(t.Context(), &pb.ComparePlacesRequest{Destination: limited}) {
		wantOutdated(t, err)
	}
	for _, err := range c.PlanRemoval(t.Context(), &pb.PlanRemovalRequest{Place: limited}) {
		wantOutdated(t, err)
	}
	if got := executed.Load(); got != 0 {
		t.Errorf("the earlier server executed %d requests, want 0", got)
	}
}

func TestEarlierServerDoesNotTurnAFeedIntoAMirror(t *testing.T) {
	earlier, executed := earlierServer(t)
	_, err := connectIn(t, "default", earlier).UpdateSync(t.Context(), &pb.Sync{Name: "s", Outbox: true}, "outbox", "remove_source")
	wantOutdated(t, err)
	if got := executed.Load(); got != 0 {
		t.Errorf("the earlier server executed %d requests, want 0", got)
	}
}

// Release 0.6.0 knows max_size, which makes the request strict, but not auto_name.
func TestEarlierServerMayIgnoreAHintBesideAnOptionThatItKnows(t *testing.T) {
	var executed atomic.Int64
	earlier := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		for _, field := range []string{"autoName", "retryFor", "zzProbe"} {
			if bytes.Contains(body, []byte(`"`+field+`"`)) {
				unknown := connect.NewError(connect.CodeInvalidArgument, errors.New("unknown field"))
				detail, _ := connect.NewErrorDetail(&pb.Error{Code: "request.json", Field: field, Message: "unknown field"})
				unknown.AddDetail(detail)
				_ = connect.NewErrorWriter().Write(w, r, unknown)
				return
			}
		}
		executed.Add(1)
		w.Header().Set("Content-Type", "application/proto")
	}))
	defer earlier.Close()
	c := connectIn(t, "default", earlier.URL)
	want := &pb.Transfer{AutoName: new(true), MaxSize: new(int64(1))}
	if _, err := c.Create(t.Context(), want, true); err != nil {
		t.Error(err)
	}
	want.RetryFor = durationpb.New(time.Hour)
	_, err := c.Create(t.Context(), want, true)
	wantOutdated(t, err)
	if got := executed.Load(); got != 1 {
		t.Errorf("the earlier server executed %d requests, want 1", got)
	}
}

// The commands cp and put set the field by default.
func TestEarlierServerMayIgnoreKeepIdentical(t *testing.T) {
	earlier, executed := earlierServer(t)
	_, err := connectIn(t, "default", earlier).Create(t.Context(), &pb.Transfer{KeepIdentical: new(true)}, true)
	if err != nil || executed.Load() != 1 {
		t.Errorf("%v; %d requests were executed, want 1", err, executed.Load())
	}
}
