package client_test

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"connectrpc.com/connect/v2"

	"godwit/client"
	"godwit/node/api/rpctest"
	pb "godwit/protos/godwit/v1"
)

func TestNewRefusesWhatIsNoServer(t *testing.T) {
	for _, server := range []string{"", "ftp://h:1", "http://", "http://user:sesame@h:1", "http://h:1/?token=sesame", "http://h:1/#f", "http://h:x"} {
		_, err := client.New(client.Config{Servers: []string{server}})
		if client.CodeOf(err) != client.CodeInvalid {
			t.Errorf("New(%q): %v", server, err)
		}
		if err != nil && strings.Contains(err.Error(), "sesame") {
			t.Errorf("New(%q) tells a secret: %v", server, err)
		}
	}
	if _, err := client.New(client.Config{}); client.CodeOf(err) != client.CodeInvalid {
		t.Errorf("New without servers: %v", err)
	}
	for _, server := range []string{"127.0.0.1:7480", "https://h", "http://[::1]:1/prefix/"} {
		if _, err := client.New(client.Config{Servers: []string{server}}); err != nil {
			t.Errorf("New(%q): %v", server, err)
		}
	}
}

func TestErrorCarriesWhatTheServerSaid(t *testing.T) {
	c := connectTo(t, serve(t, &fakeServer{}))
	_, err := c.Get(t.Context(), "x")
	e, ok := errors.AsType[*client.Error](err)
	if !ok {
		t.Fatalf("Get: %v is no *Error", err)
	}
	if e.Code != "transfer.not_found" || e.Field != "f" || e.Retryable || !strings.Contains(e.Message, "no transfer x") || e.ID != "x" {
		t.Errorf("Get: %+v", e)
	}
}

// Errors without details come from a proxy or another program.
func TestErrorWithoutDetail(t *testing.T) {
	for status, want := range map[int]string{
		401: client.CodeAuth, 403: client.CodeAuth, 404: client.CodeIncompatible, 501: client.CodeUnreachable,
		502: client.CodeUnreachable, 503: client.CodeUnreachable, 302: client.CodeUnreachable,
	} {
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }))
		if _, err := connectTo(t, s.URL).Get(t.Context(), "x"); client.CodeOf(err) != want {
			t.Errorf("HTTP %d: %v, want %s", status, err, want)
		}
		s.Close()
	}
}

func TestTokenIsSent(t *testing.T) {
	got := make(chan string, 1)
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		got <- r.Header.Get("Authorization")
		w.WriteHeader(http.StatusUnauthorized)
	}))
	defer s.Close()
	c, err := client.New(client.Config{Servers: []string{s.URL}, Token: "sesame"})
	if err != nil {
		t.Fatal(err)
	}
	_, err = c.Get(t.Context(), "x")
	if h := <-got; h != "Bearer sesame" {
		t.Errorf("Authorization: %q", h)
	}
	if client.CodeOf(err) != client.CodeAuth || strings.Contains(err.Error(), "sesame") {
		t.Errorf("Get: %v", err)
	}
}

func TestCallsFailOverAndStay(t *testing.T) {
	f := &fakeServer{transfers: map[string]*pb.Transfer{"a": transferIn("a", pb.Transfer_RUNNING, 1)}}
	c := connectTo(t, unusedURL(t), unusedURL(t), serve(t, f))
	for range 3 {
		if _, err := c.Get(t.Context(), "a"); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := connectTo(t, unusedURL(t), unusedURL(t)).Get(t.Context(), "a"); client.CodeOf(err) != client.CodeUnreachable {
		t.Errorf("no server: %v", err)
	}
}

// A server that stops or does not own the transfer has not executed the request.
func TestCallsLeaveAServerThatStops(t *testing.T) {
	stopping := &fakeServer{retry: func(string) (*pb.Transfer, error) {
		return nil, refusal(connect.CodeUnavailable, "server.stopping", "bye", true)
	}}
	alive := &fakeServer{retry: func(id string) (*pb.Transfer, error) { return transferIn(id, pb.Transfer_QUEUED, 0), nil }}
	if _, err := connectTo(t, serve(t, stopping), serve(t, alive)).Retry(t.Context(), "a"); err != nil {
		t.Error(err)
	}
}

// With RepeatFor, a call is retried if the server breaks the connection or has not started yet,
// unless executing the call twice could have a different effect.
func TestCallsAreRepeatedUntilTimeout(t *testing.T) {
	f := &fakeServer{retry: func(string) (*pb.Transfer, error) { return nil, abortConnection() }}
	f.create = func(r *pb.CreateTransferRequest) (*pb.Transfer, error) {
		if f.callCount("create") < 3 {
			return nil, abortConnection()
		}
		return r.GetTransfer(), nil
	}
	c, err := client.New(client.Config{
		Servers: []string{serve(t, f)}, MinBackoff: time.Millisecond, MaxBackoff: time.Millisecond, RepeatFor: time.Minute,
	})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Create(t.Context(), &pb.Transfer{Id: "a"}, true); err != nil || f.callCount("create") != 3 {
		t.Errorf("Create after %d tries: %v", f.callCount("create"), err)
	}
	if _, err := c.Retry(t.Context(), "a"); client.CodeOf(err) != client.CodeUnreachable || f.callCount("retry") != 1 {
		t.Errorf("Retry after %d tries: %v", f.callCount("retry"), err)
	}
}

// A call waits for a server that is starting.
func TestCallsWaitForAServerThatStarts(t *testing.T) {
	starting := &fakeServer{}
	starting.retry = func(id string) (*pb.Transfer, error) {
		if starting.callCount("retry") < 3 {
			return nil, refusal(connect.CodeUnavailable, "server.stopping", "the node is starting", true)
		}
		return transferIn(id, pb.Transfer_QUEUED, 0), nil
	}
	if _, err := connectTo(t, serve(t, starting)).Retry(t.Context(), "a"); err != nil || starting.callCount("retry") != 3 {
		t.Errorf("after %d tries: %v", starting.callCount("retry"), err)
	}
}

// If the response to Retry is lost, the server may have executed the call. Retry is therefore sent
// to another server only if the first server was not reached.
func TestRetryIsNotDoneTwice(t *testing.T) {
	broken := &fakeServer{retry: func(string) (*pb.Transfer, error) { return nil, abortConnection() }}
	second := &fakeServer{retry: func(id string) (*pb.Transfer, error) { return transferIn(id, pb.Transfer_QUEUED, 0), nil }}
	if _, err := connectTo(t, serve(t, broken), serve(t, second)).Retry(t.Context(), "a"); client.CodeOf(err) != client.CodeUnreachable {
		t.Errorf("Retry after a lost answer: %v", err)
	}
	if n := second.callCount("retry"); n != 0 {
		t.Errorf("the second server got %d retries", n)
	}
	if _, err := connectTo(t, unusedURL(t), serve(t, second)).Retry(t.Context(), "a"); err != nil {
		t.Errorf("Retry with a dead server first: %v", err)
	}
}

// TestEndsAreNoticedAndDeleted checks that Acknowledge and Delete are repeated on the next server,
// and calls that are not idempotent are not.
func TestEndsAreNoticedAndDeleted(t *testing.T) {
	broken := &fakeServer{
		acknowledge: func(string) (*pb.Transfer, error) { return nil, abortConnection() },
		remove:      func(string) error { return abortConnection() },
	}
	second := &fakeServer{
		acknowledge: func(id string) (*pb.Transfer, error) { return transferIn(id, pb.Transfer_COMPLETED, 0), nil },
		remove:      func(string) error { return refusal(connect.CodeNotFound, "transfer.not_found", "", false) },
	}
	c := connectTo(t, serve(t, broken), serve(t, second))
	if got, err := c.Acknowledge(t.Context(), "a"); err != nil || got.GetId() != "a" {
		t.Errorf("Acknowledge with a broken first server = %v, %v; want transfer a, nil", got, err)
	}
	c = connectTo(t, serve(t, broken), serve(t, second))
	if err := c.Delete(t.Context(), "a"); client.CodeOf(err) != "transfer.not_found" {
		t.Errorf("deleted twice: %v", err)
	}
	c = connectTo(t, serve(t, broken), serve(t, second))
	req := &pb.UpdateTransferRequest{Id: "a", AppendHeaders: []*pb.Header{{Name: "X", Value: "1"}}}
	if _, err := c.Update(t.Context(), req); client.CodeOf(err) != client.CodeUnreachable || second.callCount("update") > 0 {
		t.Errorf("appended %d times more: %v", second.callCount("update"), err)
	}
}

func TestCreateIsIdempotentAcrossServers(t *testing.T) {
	var mu sync.Mutex
	var ids []string
	note := func(r *pb.CreateTransferRequest) {
		mu.Lock()
		defer mu.Unlock()
		ids = append(ids, r.GetTransfer().GetId())
	}
	lost := &fakeServer{create: func(r *pb.CreateTransferRequest) (*pb.Transfer, error) { note(r); return nil, abortConnection() }}
	kept := &fakeServer{create: func(r *pb.CreateTransferRequest) (*pb.Transfer, error) {
		note(r)
		if !r.GetStart() {
			return nil, fmt.Errorf("start is not set")
		}
		return r.GetTransfer(), nil
	}}
	mine := &pb.Transfer{}
	got, err := connectTo(t, serve(t, lost), serve(t, kept)).Create(t.Context(), mine, true)
	if err != nil {
		t.Fatal(err)
	}
	mu.Lock()
	defer mu.Unlock()
	if len(ids) != 2 || ids[0] == "" || ids[0] != ids[1] || got.GetId() != ids[0] {
		t.Errorf("ids sent: %q, got %q", ids, got.GetId())
	}
	if mine.GetId() != "" {
		t.Error("the caller's message was changed")
	}
}

func TestListWalksPages(t *testing.T) {
	f := &fakeServer{list: func(r *pb.ListTransfersRequest) (*pb.ListTransfersResponse, error) {
		page := map[string]*pb.ListTransfersResponse{
			"":  {Transfers: []*pb.Transfer{transferIn("a", 5, 0), transferIn("b", 5, 0)}, NextPageToken: "2"},
			"2": {NextPageToken: "3"},
			"3": {Transfers: []*pb.Transfer{transferIn("c", 5, 0)}},
		}[r.GetPageToken()]
		if r.GetLabels()["k"] != "v" {
			return nil, refusal(connect.CodeInvalidArgument, "filter.invalid", "label lost", false)
		}
		return page, nil
	}}
	c := connectTo(t, serve(t, f))
	var ids string
	for tr, err := range c.List(t.Context(), &pb.ListTransfersRequest{Labels: map[string]string{"k": "v"}}) {
		if err != nil {
			t.Fatal(err)
		}
		ids += tr.GetId()
	}
	if ids != "abc" {
		t.Errorf("listed %q", ids)
	}
	for _, err := range c.List(t.Context(), nil) {
		if client.CodeOf(err) != "filter.invalid" {
			t.Errorf("a failing list: %v", err)
		}
	}
}

// inMemory maps hosts to HTTP handlers, which are called without a network. A host without a
// handler never responds.
type inMemory map[string]http.Handler

func (m inMemory) Do(req *http.Request) (*http.Response, error) {
	if m[req.URL.Host] == nil {
		<-req.Context().Done()
		return nil, req.Context().Err()
	}
	answer := httptest.NewRecorder()
	m[req.URL.Host].ServeHTTP(answer, req)
	return answer.Result(), nil
}

func TestCallGivesUpOnASilentServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fakeServer{transfers: map[string]*pb.Transfer{"a": transferIn("a", pb.Transfer_RUNNING, 1)}}
		c, err := client.New(client.Config{Servers: []string{"silent", "speaks"}, HTTPClient: inMemory{"speaks": rpctest.Handler(f)}})
		if err != nil {
			t.Fatal(err)
		}
		began := time.Now()
		if _, err := c.Get(t.Context(), "a"); err != nil || time.Since(began) != client.DefaultCallTimeout {
			t.Errorf("Get past a silent server: %v after %v", err, time.Since(began))
		}
	})
}

func TestTraceparentOfTheContextIsSent(t *testing.T) {
	got := make(chan string, 1)
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.WriteHeader(http.StatusUnauthorized) // is not asked again
		got <- r.Header.Get("Traceparent")
	}))
	defer s.Close()
	const want = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
	_, _ = connectTo(t, s.URL).Get(client.WithTraceparent(t.Context(), want), "x")
	if sent := <-got; sent != want {
		t.Errorf("sent %q", sent)
	}
}

// TestCreateMany checks that transfers are divided among calls by number and by size, and that
// missing ids are generated.
func TestCreateMany(t *testing.T) {
	f := &fakeServer{}
	c := connectTo(t, serve(t, f))
	const many = 1100
	req := &pb.CreateTransfersRequest{Transfers: []*pb.Transfer{{Body: make([]byte, 1<<20)}}}
	for len(req.Transfers) < many {
		req.Transfers = append(req.Transfers, &pb.Transfer{Source: &pb.Endpoint{Url: strconv.Itoa(len(req.Transfers))}})
	}
	results, err := c.CreateMany(t.Context(), req)
	if err != nil || len(results) != many || f.callCount("create many") != 3 {
		t.Fatalf("%d results from %d calls: %v", len(results), f.callCount("create many"), err)
	}
	for i, r := range results[1:] {
		if r.GetTransfer().GetId() == "" || r.GetTransfer().GetSource().GetUrl() != strconv.Itoa(i+1) {
			t.Fatalf("at %d: %v", i+1, r)
		}
	}
}
