package proxy_test

import (
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cespare/xxhash/v2"
	"google.golang.org/protobuf/proto"

	"godwit/chaos/history"
	"godwit/chaos/proxy"
	recordv1 "godwit/protos/godwit/record/v1"
	"godwit/storage/backend/webtest"
)

// stage is a proxy in front of an echo server.
type stage struct {
	*proxy.Proxy
	endpoint string

	events chan history.Event

	mu    sync.Mutex // guards what follows
	asked []string
}

func newStage(t *testing.T) *stage {
	t.Helper()
	s := &stage{events: make(chan history.Event, 10)}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		s.mu.Lock()
		s.asked = append(s.asked, r.Method+" "+r.URL.Path+" "+string(body))
		s.mu.Unlock()
		w.Header().Set("ETag", `"v"`)
		_, _ = w.Write([]byte("the answer"))
	}))
	t.Cleanup(server.Close)
	var err error
	s.Proxy, err = proxy.New(proxy.Options{Server: server.URL, Transport: server.Client().Transport, State: "state/cluster", Record: func(e history.Event) { s.events <- e }})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	if s.endpoint, err = s.Listen("n1", listenOnLoopback); err != nil {
		t.Fatal(err)
	}
	return s
}

// put writes an object. status is 0 if there was no complete response.
func (s *stage) put(t *testing.T, name, body string) (status int, answer string) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodPut, s.endpoint+name, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("If-Match", `"old"`)
	resp, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(r)
	if err != nil {
		return 0, ""
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		return 0, string(text)
	}
	return resp.StatusCode, string(text)
}

func TestFaults(t *testing.T) {
	for _, tc := range []struct {
		rule   proxy.Rule
		status int
		// done is set if the call reached the server.
		done bool
	}{
		{proxy.Rule{}, 200, true},
		{proxy.Rule{Do: proxy.Refuse}, 503, false},
		{proxy.Rule{Do: proxy.Refuse, Status: 409, After: true}, 409, true},
		{proxy.Rule{Do: proxy.Lose}, 0, true},
		{proxy.Rule{Do: proxy.Drop}, 0, false},
		{proxy.Rule{Do: proxy.Truncate}, 0, true},
		{proxy.Rule{Do: proxy.Refuse, Ops: []string{"get"}}, 200, true},
		{proxy.Rule{Do: proxy.Refuse, Scope: proxy.State}, 200, true},
		{proxy.Rule{Do: proxy.Refuse, Nth: 2}, 200, true},
	} {
		s := newStage(t)
		s.Set(tc.rule)
		status, _ := s.put(t, "/results/a", "x")
		s.mu.Lock()
		if status != tc.status || (len(s.asked) == 1) != tc.done {
			t.Errorf("%+v: status %d, the server was asked %q", tc.rule, status, s.asked)
		}
		s.mu.Unlock()
	}
}

// TestDuplicate checks that a write is replayed after another write has replaced it.
func TestDuplicate(t *testing.T) {
	s := newStage(t)
	s.Set(proxy.Rule{Do: proxy.Duplicate, Nth: 1})
	s.put(t, "/results/a", "first")
	s.put(t, "/results/b", "other")
	s.put(t, "/results/a", "second")
	s.mu.Lock()
	defer s.mu.Unlock()
	want := []string{"PUT /results/a first", "PUT /results/b other", "PUT /results/a second", "PUT /results/a first"}
	if !slices.Equal(s.asked, want) {
		t.Errorf("the store received %q, want %q", s.asked, want)
	}
}

// TestLimit checks that calls above the limit are refused. On a slow machine more calls pass, which
// the test allows.
func TestLimit(t *testing.T) {
	s := newStage(t)
	s.Set(proxy.Rule{Do: proxy.Refuse, Limit: 2})
	for n := range 1000 {
		status, _ := s.put(t, "/results/a", "x")
		<-s.events
		if status == 503 && n >= 2 {
			return
		}
		if status != 200 {
			t.Fatalf("call %d has status %d", n+1, status)
		}
	}
	t.Error("no call was refused")
}

func TestDelay(t *testing.T) {
	s := newStage(t)
	s.Set(proxy.Rule{Delay: proxy.Delay{Min: 20 * time.Millisecond, Max: 30 * time.Millisecond}})
	began := time.Now()
	if status, _ := s.put(t, "/results/a", "x"); status != 200 || time.Since(began) < 20*time.Millisecond {
		t.Errorf("status %d after %v", status, time.Since(began))
	}
}

func TestCut(t *testing.T) {
	s := newStage(t)
	for _, tc := range []struct {
		how    proxy.Cut
		status int
	}{{proxy.Refused, 0}, {proxy.Open, 200}} {
		if err := s.Cut("n1", tc.how); err != nil {
			t.Fatal(err)
		}
		if status, _ := s.put(t, "/results/a", "x"); status != tc.status {
			t.Errorf("%s: status %d", tc.how, status)
		}
	}
}

// TestEvents checks that the recorded events identify a record by its content.
func TestEvents(t *testing.T) {
	transfer, err := proto.Marshal(&recordv1.Transfer{Phase: "RUNNING"})
	if err != nil {
		t.Fatal(err)
	}
	record, err := proto.Marshal(&recordv1.Envelope{
		Epoch: 3, Owner: &recordv1.Owner{Node: "n1", Incarnation: "i1", Released: true}, Body: transfer, Format: 1, Checksum: xxhash.Sum64(transfer),
	})
	if err != nil {
		t.Fatal(err)
	}
	s := newStage(t)
	s.put(t, "/state/cluster/shards/001/t/a", string(record))
	want := history.Store{
		Op: "put", Key: "shards/001/t/a", Record: true, IfMatch: "old", ETag: "v", Size: int64(len(record)), Status: 200, Told: 200,
		Epoch: 3, Owner: "n1", Incarnation: "i1", Phase: "RUNNING", Released: true,
	}
	if got := *(<-s.events).Store; !reflect.DeepEqual(got, want) {
		t.Errorf("the event of the PUT is %+v, want %+v", got, want)
	}
}

func listenOnLoopback(port int) (net.Listener, error) {
	if port == 0 {
		port = webtest.FreePorts(1)
	}
	return net.Listen("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
}
