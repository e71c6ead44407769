package client_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"iter"
	"mime"
	"net/http"
	"net/http/httptest"
	"path"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"

	"godwit/client"
	"godwit/internal/apirevision"
	"godwit/node/api/rpctest"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
)

// outdatedServer imitates a server without an API revision. It lacks the method RetryTransfer and the field "reason".
type outdatedServer struct {
	*fakeServer
	requests atomic.Int64
	upgraded atomic.Bool
	// media is the media type of the last request.
	media atomic.Value
}

func (s *outdatedServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.requests.Add(1)
	media, params, _ := mime.ParseMediaType(r.Header.Get("Content-Type"))
	s.media.Store(media)
	body, _ := io.ReadAll(r.Body)
	r.Body = io.NopCloser(bytes.NewReader(body))
	var rejection error
	switch {
	case s.upgraded.Load():
		w.Header().Set(apirevision.Header, strconv.Itoa(apirevision.Current))
	case path.Base(r.URL.Path) == "RetryTransfer":
		rejection = refusal(connect.CodeUnimplemented, "request.path", "unknown API method", false)
	case len(params) > 0:
		rejection = refusal(connect.CodeInvalidArgument, "request.media_type", "unknown content type", false)
	case bytes.Contains(body, []byte(`"reason"`)):
		rejection = refusal(connect.CodeInvalidArgument, "request.json", "unknown field", false)
	}
	if rejection != nil {
		_ = connecthttp.NewErrorWriter().Write(w, r, rejection)
		return
	}
	rpctest.Handler(s).ServeHTTP(w, r)
}

func (s *outdatedServer) CreateTransfer(context.Context, *pb.CreateTransferRequest) (*pb.Transfer, error) {
	s.count("executed")
	return &pb.Transfer{}, nil
}

func (s *outdatedServer) CancelTransfer(_ context.Context, req *pb.CancelTransferRequest) (*pb.Transfer, error) {
	s.count("executed")
	return &pb.Transfer{Id: req.GetId()}, nil
}

func startOutdated(t *testing.T) (*outdatedServer, *client.Client) {
	t.Helper()
	s := &outdatedServer{fakeServer: &fakeServer{}}
	server := httptest.NewServer(s)
	t.Cleanup(server.Close)
	return s, connectTo(t, server.URL)
}

func (s *outdatedServer) WatchTransfers(_ context.Context, _ *pb.WatchTransfersRequest, out godwitv1connect.TransferServiceWatchTransfersServerStream) error {
	return out.Send(&pb.WatchTransfersResponse{Transfer: transferIn("a", pb.Transfer_COMPLETED, 0)})
}

func collect(transfers iter.Seq2[*pb.Transfer, error]) (all []*pb.Transfer, _ error) {
	for t, err := range transfers {
		if err != nil {
			return all, err
		}
		all = append(all, t)
	}
	return all, nil
}

func TestOutdatedServerExecutesNothingThatItMayMisunderstand(t *testing.T) {
	for name, call := range map[string]func(*client.Client) error{
		"create": func(c *client.Client) error {
			_, err := c.Create(t.Context(), &pb.Transfer{}, true)
			return err
		},
		"spool": func(c *client.Client) error {
			_, _, err := c.Spool(t.Context(), strings.NewReader("data"))
			return err
		},
		"unknown method": func(c *client.Client) error {
			_, err := c.Retry(t.Context(), "a")
			return err
		},
		"unknown option": func(c *client.Client) error {
			_, err := c.Cancel(t.Context(), "a", "why")
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			s, c := startOutdated(t)
			for range 2 { // the second time, the client knows the server
				if err := call(c); client.CodeOf(err) != "node.outdated" {
					t.Errorf("got %v, want node.outdated", err)
				}
			}
			if n := s.callCount("executed") + s.callCount("spool"); n != 0 {
				t.Errorf("the server executed %d requests", n)
			}
		})
	}
}

func TestOutdatedServerCanBeWatchedAndControlled(t *testing.T) {
	s, c := startOutdated(t)
	if states, err := collect(c.Watch(t.Context(), "a")); len(states) != 1 || err != nil {
		t.Errorf("Watch = %v, %v; want one state", states, err)
	}
	if got, err := c.Cancel(t.Context(), "a", ""); got.GetId() != "a" {
		t.Errorf("Cancel = %v, %v; want the transfer", got, err)
	}
	if got := s.requests.Load(); got != 3 {
		t.Errorf("two calls took %d requests, want 3", got)
	}

	s.upgraded.Store(true)
	_, createErr := c.Create(t.Context(), &pb.Transfer{}, true)
	_, cancelErr := c.Cancel(t.Context(), "a", "why")
	if err := errors.Join(createErr, cancelErr); err != nil || s.requests.Load() != 5 {
		t.Errorf("after the upgrade: %v and %d requests in all, want no error and 5", err, s.requests.Load())
	}
	if got := s.media.Load(); got != "application/proto" {
		t.Errorf("after the upgrade, the client sends %s", got)
	}
}

func TestWrongPathOfACurrentServerIsNotOutdated(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set(apirevision.Header, strconv.Itoa(apirevision.Current))
		_ = connecthttp.NewErrorWriter().Write(w, r, refusal(connect.CodeUnimplemented, "request.path", "not found", false))
	}))
	defer server.Close()
	if _, err := connectTo(t, server.URL+"/wrong").Get(t.Context(), "a"); client.CodeOf(err) != client.CodeIncompatible {
		t.Errorf("got %v, want %s", err, client.CodeIncompatible)
	}
}

// Connect's default limit is 4 MiB.
func TestLargeResponse(t *testing.T) {
	large := &pb.Transfer{Body: make([]byte, 5<<20)}
	f := &fakeServer{list: func(*pb.ListTransfersRequest) (*pb.ListTransfersResponse, error) {
		return &pb.ListTransfersResponse{Transfers: []*pb.Transfer{large}}, nil
	}}
	if got, err := collect(connectTo(t, serve(t, f)).List(t.Context(), nil)); len(got) != 1 {
		t.Errorf("List returned %d transfers and %v, want 1", len(got), err)
	}
}
