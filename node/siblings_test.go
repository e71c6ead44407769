package node

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"godwit/client"
	pb "godwit/protos/godwit/v1"
)

// command is a node on a shared data folder, with a client.
type command struct {
	*client.Client
	node *Attachment
}

func startCommands(t *testing.T, n int) (all []command) {
	t.Helper()
	dir := t.TempDir()
	for range n {
		a := mustAttach(t, dir)
		all = append(all, command{must[*client.Client](t)(client.New(client.Config{Servers: []string{AttachedURL}, HTTPClient: a.HTTPClient()})), a})
	}
	return all
}

func must[T any](t *testing.T) func(T, error) T {
	return func(value T, err error) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
}

// until watches a transfer until it satisfies done.
func (c command) until(t *testing.T, id string, done func(*pb.Transfer) bool) *pb.Transfer {
	t.Helper()
	for got, err := range c.Watch(t.Context(), id) {
		if done(must[*pb.Transfer](t)(got, err)) {
			return got
		}
	}
	t.Fatalf("transfer %s ended in another state", id)
	return nil
}

func (c command) start(t *testing.T, want *pb.Transfer) {
	t.Helper()
	must[*pb.Transfer](t)(c.Create(t.Context(), want, true))
}

func is(status pb.Transfer_Status) func(*pb.Transfer) bool {
	return func(t *pb.Transfer) bool { return t.GetStatus() == status }
}

// heldServer sends the first half of each response, and the rest once it is released.
type heldServer struct {
	*httptest.Server
	release func()

	mu           sync.Mutex
	active, peak int
	arrivals     []time.Time
}

func newHeldServer(t *testing.T) *heldServer {
	released := make(chan struct{})
	s := &heldServer{release: sync.OnceFunc(func() { close(released) })}
	s.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodHead || r.Method == http.MethodOptions {
			w.WriteHeader(http.StatusNotFound)
			return
		}
		_, _ = io.Copy(io.Discard, r.Body)
		s.count(1)
		half := bytes.Repeat([]byte("x"), 1000)
		if r.Method == http.MethodGet {
			w.Header().Set("Content-Length", "2000")
			_, _ = w.Write(half)
			_ = http.NewResponseController(w).Flush()
		}
		select {
		case <-released:
		case <-r.Context().Done():
		}
		s.count(-1)
		_, _ = w.Write(half)
	}))
	t.Cleanup(s.Close)
	t.Cleanup(s.release)
	return s
}

func (s *heldServer) count(change int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.active += change
	s.peak = max(s.peak, s.active)
	if change > 0 {
		s.arrivals = append(s.arrivals, time.Now())
	}
}

func (s *heldServer) download(t *testing.T, id string) *pb.Transfer {
	return &pb.Transfer{Id: id, Source: &pb.Endpoint{Url: s.URL + "/" + id}, Destination: &pb.Endpoint{Url: "file://" + t.TempDir() + "/f"}}
}

func TestCommandControlsTheTransferOfAnother(t *testing.T) {
	t.Parallel()
	server := newHeldServer(t)
	all := startCommands(t, 2)
	owner := all[0]
	other := all[1]
	created := must[*pb.Transfer](t)(owner.Create(t.Context(), server.download(t, "a"), true))
	// The filter of a list goes by the record, which shows a small download as running only after a second.
	running := other.until(t, "a", func(t *pb.Transfer) bool {
		return t.GetProgress().GetBytesOnWire() > 0 && t.GetEtag() != created.GetEtag()
	})
	if got := running.GetOwner().GetNode(); got != owner.node.Name() {
		t.Errorf("the transfer runs on %s, want %s", got, owner.node.Name())
	}
	var listed []string
	for got, err := range other.List(t.Context(), &pb.ListTransfersRequest{Statuses: []pb.Transfer_Status{pb.Transfer_RUNNING}}) {
		listed = append(listed, must[*pb.Transfer](t)(got, err).GetId())
	}
	if !slices.Equal(listed, []string{"a"}) {
		t.Errorf("the other command lists %q as running, want a", listed)
	}
	must[*pb.Transfer](t)(other.Pause(t.Context(), "a"))
	owner.until(t, "a", is(pb.Transfer_PAUSED))
	server.release()
	must[*pb.Transfer](t)(other.Resume(t.Context(), "a"))
	if got := owner.until(t, "a", is(pb.Transfer_COMPLETED)).GetOwner().GetNode(); got != other.node.Name() {
		t.Errorf("the transfer completed on %s, want the command that resumed it", got)
	}
}

func TestEndOfACommandStopsOnlyItsTransfers(t *testing.T) {
	t.Parallel()
	server := newHeldServer(t)
	all := startCommands(t, 2)
	for i, c := range all {
		c.start(t, server.download(t, fmt.Sprint("t", i)))
		c.until(t, fmt.Sprint("t", i), func(t *pb.Transfer) bool { return t.GetProgress().GetBytesOnWire() > 0 })
	}
	if err := all[0].node.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	all[1].until(t, "t0", is(pb.Transfer_PAUSED))
	server.release()
	all[1].until(t, "t1", is(pb.Transfer_COMPLETED))
	if len(server.arrivals) != 2 {
		t.Errorf("the server got %d requests, want 2", len(server.arrivals))
	}
}

func TestBulkPauseReachesAllCommands(t *testing.T) {
	t.Parallel()
	const transfers = 130 // more than a response lists
	server := newHeldServer(t)
	all := startCommands(t, 3)
	for i := range transfers {
		all[i%2].start(t, server.download(t, fmt.Sprint("t", i)))
	}
	done, err := all[2].Bulk(t.Context(), &pb.BulkTransfersRequest{Action: pb.BulkTransfersRequest_PAUSE, Filter: &pb.ListTransfersRequest{}})
	if err != nil || done.GetChanged() != transfers {
		t.Errorf("Bulk = %v, %v; want %d changed", done, err, transfers)
	}
}

func TestRepeatedRequestFindsTheTransferOfAnotherCommand(t *testing.T) {
	t.Parallel()
	server := newHeldServer(t)
	all := startCommands(t, 4)
	want := server.download(t, "")
	ids := make([]string, len(all))
	var wg sync.WaitGroup
	for i, c := range all {
		wg.Go(func() {
			got, err := c.Ensure(t.Context(), want, nil)
			if err != nil {
				t.Error(err)
			}
			ids[i] = got.GetTransfer().GetId()
		})
	}
	wg.Wait()
	server.release()
	for _, c := range all {
		c.until(t, ids[0], is(pb.Transfer_COMPLETED))
	}
	if len(slices.Compact(ids)) != 1 || len(server.arrivals) != 1 {
		t.Errorf("the commands got the transfers %q and sent %d requests, want one of each", ids, len(server.arrivals))
	}
}

func TestOneCommandAtATimeWritesADestination(t *testing.T) {
	t.Parallel()
	server := newHeldServer(t)
	all := startCommands(t, 4)
	folder := t.TempDir()
	for round := range 5 {
		var created atomic.Int32
		var wg sync.WaitGroup
		for i, c := range all {
			wg.Go(func() {
				want := server.download(t, fmt.Sprint("t", round, "-", i))
				want.Destination.Url = fmt.Sprint("file://", folder, "/f", round)
				if _, err := c.Create(t.Context(), want, true); err == nil {
					created.Add(1)
				} else if client.CodeOf(err) != "dest.busy" {
					t.Error(err)
				}
			})
		}
		wg.Wait()
		if created.Load() != 1 {
			t.Errorf("round %d: %d transfers were created, want 1", round, created.Load())
		}
	}
}

func TestCommandsShareAQueue(t *testing.T) {
	t.Parallel()
	server := newHeldServer(t)
	all := startCommands(t, 3)
	must[*pb.Group](t)(all[2].CreateGroup(t.Context(), &pb.Group{Name: "q", Behavior: pb.Group_SERIALIZED}))
	if err := all[2].node.Close(t.Context()); err != nil { // the group has no owner now
		t.Fatal(err)
	}
	for i := range 4 {
		want := server.download(t, fmt.Sprint("t", i))
		want.Group = "q"
		all[i%2].start(t, want)
	}
	all[1].until(t, "t0", is(pb.Transfer_RUNNING))
	server.release()
	for i := range 4 {
		all[0].until(t, fmt.Sprint("t", i), is(pb.Transfer_COMPLETED))
	}
	if server.peak != 1 {
		t.Errorf("%d members ran at a time, want 1", server.peak)
	}
}

func TestCommandsShareStatedLimits(t *testing.T) {
	t.Parallel()
	for name, limits := range map[string]*pb.HostLimits{"connections": {Connections: 2}, "rate": {RequestRate: 10}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			server := newHeldServer(t)
			all := startCommands(t, 3)
			began := time.Now()
			for i := range 9 {
				want := server.download(t, fmt.Sprint("t", i))
				want.Source.HostLimits = limits
				all[i%3].start(t, want)
			}
			all[0].until(t, "t0", is(pb.Transfer_RUNNING))
			server.release()
			for i := range 9 {
				all[i%3].until(t, fmt.Sprint("t", i), is(pb.Transfer_COMPLETED))
			}
			if took := time.Since(began); limits.GetRequestRate() > 0 && took < 800*time.Millisecond {
				t.Errorf("9 requests at 10 per second took %v", took)
			}
			if limits.GetConnections() > 0 && server.peak > 2 {
				t.Errorf("%d requests ran at a time, want at most 2", server.peak)
			}
		})
	}
}

// A process that holds its lock but does not answer is suspended.
func TestSuspendedCommandKeepsItsTransferAndBlocksNoOther(t *testing.T) {
	t.Parallel()
	server := newHeldServer(t)
	all := startCommands(t, 2)
	all[0].start(t, server.download(t, "a"))
	all[0].until(t, "a", is(pb.Transfer_RUNNING))
	socket := all[0].node.socket + siblingSuffix
	silent, err := listenPrivate(socket)
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	if got := must[*pb.Transfer](t)(all[1].Get(t.Context(), "a")); got.GetOwner().GetNode() != EmbeddedName || got.GetStatus() == pb.Transfer_PAUSED {
		t.Errorf("the other command sees %v, want the transfer active on %s", got, EmbeddedName)
	}
	free := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.Copy(w, strings.NewReader("b")) }))
	defer free.Close()
	want := server.download(t, "b")
	want.Source.Url = free.URL + "/b"
	all[1].start(t, want)
	all[1].until(t, "b", is(pb.Transfer_COMPLETED))
}
