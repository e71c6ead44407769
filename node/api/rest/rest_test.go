package rest

import (
	"context"
	"errors"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"go.yaml.in/yaml/v4"
	"google.golang.org/protobuf/proto"

	"godwit/node/api/openapi"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
)

func TestRequestBody(t *testing.T) {
	for query, want := range map[string]string{
		"":                               `{}`,
		"status=failed,paused&newest":    "unknown parameter",
		"status=failed,paused":           `{"statuses":["FAILED","PAUSED"]}`,
		"statuses=FAILED&statuses=idle":  `{"statuses":["FAILED","IDLE"]}`,
		"newestFirst&page_size=2":        `{"newestFirst":true,"pageSize":"2"}`,
		"newest_first=false&search=a%26": `{"newestFirst":false,"search":"a\u0026"}`,
		"label=a=b&label=c=":             `{"labels":{"a":"b","c":""}}`,
		"labels=&statuses=":              `{"labels":{},"statuses":[]}`,
		"label=a":                        "must be key=value",
		"search=a&search=b":              "more than once",
		"unacknowledged=perhaps":         `{"unacknowledged":"perhaps"}`, // for the API to refuse
	} {
		params, err := url.ParseQuery(query)
		if err != nil {
			t.Fatal(err)
		}
		body, e := requestBody(godwitv1connect.TransferServiceListTransfersProcedure, params)
		if (e != nil && !strings.Contains(e.Message, want)) || (e == nil && string(body) != want) {
			t.Errorf("%s: %s, %v, want %s", query, body, e, want)
		}
	}
}

// TestDescription checks that the description of the API has every path.
func TestDescription(t *testing.T) {
	var doc struct {
		Paths map[string]struct{ Get any }
	}
	if err := yaml.Unmarshal(openapi.Document, &doc); err != nil {
		t.Fatal(err)
	}
	for _, route := range routes {
		if doc.Paths[route.Path].Get == nil {
			t.Errorf("%s is not described", route.Path)
		}
	}
}

// fakeTransfers counts how often its list is read.
type fakeTransfers struct {
	Transfers
	mu      sync.Mutex
	summary *pb.Summary
	page    []*pb.Transfer
	lists   int
	err     error
}

func (s *fakeTransfers) GetSummary(context.Context, *pb.GetSummaryRequest) (*pb.Summary, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return proto.CloneOf(s.summary), s.err
}

func (s *fakeTransfers) ListTransfers(context.Context, *pb.ListTransfersRequest) (*pb.ListTransfersResponse, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lists++
	return proto.CloneOf(&pb.ListTransfersResponse{Transfers: s.page}), nil
}

// change changes the data while it is not read.
func (s *fakeTransfers) change(do func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	do()
}

// TestOverview checks that only changes are sent, and that the list is not read while it cannot
// have changed.
func TestOverview(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		one := &pb.Transfer{Id: "one", Status: pb.Transfer_IDLE}
		two := &pb.Transfer{Id: "two", Status: pb.Transfer_IDLE}
		s := &fakeTransfers{summary: &pb.Summary{Transfers: map[string]int32{"IDLE": 2}}, page: []*pb.Transfer{one, two}}
		var sent []string
		ended := make(chan error)
		go func() {
			ended <- (&overview{transfers: s, list: &pb.ListTransfersRequest{}}).follow(t.Context(), func(name string, m proto.Message) error {
				if changed, ok := m.(*pb.Transfer); ok {
					name += " " + changed.GetId()
				}
				s.change(func() { sent = append(sent, name) })
				return nil
			})
		}()
		// pass advances the time, and checks what was sent and how often the list was read.
		pass := func(d time.Duration, lists int, want ...string) {
			t.Helper()
			synctest.Sleep(d)
			s.change(func() {
				if !slices.Equal(sent, want) || s.lists != lists {
					t.Errorf("sent %v after %d lists, want %v after %d", sent, s.lists, want, lists)
				}
				sent = nil
				s.lists = 0
			})
		}
		pass(time.Second/2, 1, "summary", "page")
		pass(5*time.Second, 0)
		s.change(func() {
			s.summary.Transfers = map[string]int32{"IDLE": 1, "RUNNING": 1}
			two.Status = pb.Transfer_RUNNING
		})
		pass(time.Second, 1, "summary", "transfer two")
		s.change(func() { two.Progress = &pb.Progress{BytesDone: 5} })
		pass(2*time.Second, 2, "transfer two")
		s.change(func() {
			two.Status = pb.Transfer_IDLE
			one.Labels = map[string]string{"a": "b"}
		})
		pass(time.Second, 1, "transfer one", "transfer two")
		s.change(func() { s.page = s.page[:1] })
		pass(9*time.Second, 0)
		pass(time.Second, 1, "page") // no number had changed
		gone := errors.New("gone")
		s.change(func() { s.err = gone })
		if err := <-ended; !errors.Is(err, gone) {
			t.Errorf("ended with %v", err)
		}
	})
}

// TestSharedLooks checks that ten watchers cost as much as one.
func TestSharedLooks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &fakeTransfers{summary: &pb.Summary{}, page: []*pb.Transfer{{Id: "one", Status: pb.Transfer_RUNNING}}}
		all := &cachedTransfers{Transfers: s, answers: map[string]*cachedAnswer{}}
		ctx, cancel := context.WithCancel(t.Context())
		for i := range 10 {
			go func() {
				time.Sleep(time.Duration(i) * 10 * time.Millisecond)
				_ = (&overview{transfers: all, list: &pb.ListTransfersRequest{}}).follow(ctx, func(string, proto.Message) error { return nil })
			}()
		}
		time.Sleep(9500 * time.Millisecond)
		cancel()
		synctest.Wait()
		if s.lists != 10 { // all have ended
			t.Errorf("the list was read %d times in 10 seconds", s.lists)
		}
		if len(all.answers) > 2 {
			t.Errorf("%d answers are kept", len(all.answers))
		}
	})
}
