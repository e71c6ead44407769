package submit

import (
	"net/http/httptest"
	"strings"
	"testing"

	"godwit/client"
	"godwit/cmd/godwit/internal/apitest"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	"godwit/node/api/rpctest"
	pb "godwit/protos/godwit/v1"
)

func TestInterruptsUnrepeatable(t *testing.T) {
	running := func(method, protocol string, change func(*pb.Upload)) *pb.Transfer {
		u := &pb.Upload{ChosenProtocol: protocol}
		if change != nil {
			change(u)
		}
		return &pb.Transfer{Direction: pb.Transfer_UPLOAD, Status: pb.Transfer_RUNNING, Method: method, Upload: u}
	}
	queued := running("POST", "post", nil)
	queued.Status = pb.Transfer_QUEUED
	for name, tc := range map[string]struct {
		t    *pb.Transfer
		want bool
	}{
		"POST":            {running("POST", "post", nil), true},
		"PATCH":           {running("PATCH", "put", nil), true},
		"PUT":             {running("PUT", "put", nil), false},
		"with a key":      {running("POST", "post", func(u *pb.Upload) { u.IdempotencyKey = "k" }), false},
		"may be repeated": {running("POST", "post", func(u *pb.Upload) { u.RepeatUnsafe = true }), false},
		"tus":             {running("POST", "tus", nil), false},
		"not begun":       {queued, false},
		"a download":      {&pb.Transfer{Status: pb.Transfer_RUNNING, Method: "POST"}, false},
		"a list":          {nil, false},
	} {
		if got := unsafeToInterrupt(tc.t); got != tc.want {
			t.Errorf("%s: unsafeToInterrupt = %v, want %v", name, got, tc.want)
		}
	}
}

func TestPrintAnswerHint(t *testing.T) {
	var b strings.Builder
	r := &Runner{App: &cli.App{}}
	r.printAnswerHint(&b, &pb.Transfer{Id: "x", Direction: pb.Transfer_UPLOAD, Response: &pb.Response{BodyBytes: 70 << 10}})
	if b.String() != "To view the response (70.0 KiB): godwit transfer cat x\n" {
		t.Errorf("printAnswerHint printed %q, want %q",
			b.String(), "To view the response (70.0 KiB): godwit transfer cat x\n")
	}
}

// TestAcquireUploads checks that a new upload gets the ID after the latest upload of the same file, regardless
// of how many uploads exist.
func TestAcquireUploads(t *testing.T) {
	over := func(id string) *pb.Transfer { return &pb.Transfer{Id: id, Status: pb.Transfer_CANCELED} }
	for name, c := range map[string]struct {
		existing []*pb.Transfer
		want     string
	}{
		"none":          {nil, "t"},
		"one":           {[]*pb.Transfer{over("t")}, "t-2"},
		"many":          {[]*pb.Transfer{over("t"), over("t-1500")}, "t-1501"},
		"first deleted": {[]*pb.Transfer{{Id: "t-2", Status: pb.Transfer_PAUSED}}, "t-2"},
		"one that runs": {[]*pb.Transfer{over("t"), {Id: "t-1500", Status: pb.Transfer_RUNNING}}, "t-1500"},
	} {
		s := &apitest.Transfers{ByID: map[string]*pb.Transfer{}}
		for _, old := range c.existing {
			s.ByID[old.GetId()] = old
		}
		handler := rpctest.Handler(s)
		server := httptest.NewServer(handler)
		defer server.Close()
		cl, err := client.New(client.Config{Servers: []string{server.URL}})
		if err != nil {
			t.Fatal(err)
		}
		q := acquirer{session: &session.Session{Client: cl, Servers: []string{server.URL}}, start: true, derivedID: true}
		newest, err := listUploads(t.Context(), q.session, 2)
		if last, _ := q.lastInSeries(t.Context(), "t"); err != nil || newest["t"] != last {
			t.Errorf("%s: the newest are %v, %v", name, newest, err)
		}
		if found, err := q.acquire(t.Context(), &pb.Transfer{Id: "t", Direction: pb.Transfer_UPLOAD}); err != nil || found.transfer.GetId() != c.want {
			t.Errorf("%s: transfer %q, %v", name, found.transfer.GetId(), err)
		}
	}
}
