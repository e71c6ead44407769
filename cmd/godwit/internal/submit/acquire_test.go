package submit

import (
	"context"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/types/known/timestamppb"

	"godwit/client"
	"godwit/cmd/godwit/internal/apitest"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	"godwit/node/api/rpctest"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/place"
)

func TestNextStep(t *testing.T) {
	paused := func(reasons ...pb.Transfer_PauseReason) *pb.Transfer {
		return &pb.Transfer{Status: pb.Transfer_PAUSED, PauseReasons: reasons}
	}
	in := func(s pb.Transfer_Status) *pb.Transfer { return &pb.Transfer{Status: s} }
	for _, c := range []struct {
		t           *pb.Transfer
		same, start bool
		want        step
	}{
		{in(pb.Transfer_QUEUED), true, true, stepFollow},
		{in(pb.Transfer_RUNNING), true, true, stepFollow},
		{in(pb.Transfer_RUNNING), false, true, stepRefuse},
		{in(pb.Transfer_IDLE), true, true, stepStart},
		{in(pb.Transfer_IDLE), true, false, stepFollow},
		{paused(pb.Transfer_APPLICATION), true, true, stepResume},
		{paused(pb.Transfer_RECOVERABLE_ERROR), true, true, stepResume},
		{paused(pb.Transfer_NO_NETWORK), true, true, stepResume},
		{paused(pb.Transfer_APPLICATION), true, false, stepFollow},
		{paused(pb.Transfer_APPLICATION), false, true, stepRefuse},
		{in(pb.Transfer_FAILED), true, true, stepRetry},
		{in(pb.Transfer_FAILED), true, false, stepFollow},
		{&pb.Transfer{Status: pb.Transfer_FAILED, Error: &pb.Error{Code: "upload.maybe_duplicate"}}, true, true, stepFollow},
		{in(pb.Transfer_FAILED), false, true, stepCancelAndCreateNext},
		{in(pb.Transfer_CANCELED), true, true, stepCreateNext},
		{in(pb.Transfer_CANCELED), false, true, stepCreateNext},
		{in(pb.Transfer_COMPLETED), true, true, stepCheckResult},
		{in(pb.Transfer_COMPLETED), false, true, stepCreateNext},
	} {
		if got := nextStep(c.t, c.same, c.start); got != c.want {
			t.Errorf("%s %v, same %v, start %v: step %d, want %d", c.t.GetStatus(), c.t.GetPauseReasons(), c.same, c.start, got, c.want)
		}
	}
}

func TestAcquire(t *testing.T) {
	kept := map[string]string{"result": "there"}
	ten := &pb.Progress{BytesDone: 10}
	completed := func(id string, labels map[string]string, p *pb.Progress) *pb.Transfer {
		return &pb.Transfer{Id: id, Status: pb.Transfer_COMPLETED, Labels: labels, Progress: p}
	}
	unasked := &pb.Transfer{Id: "u", Status: pb.Transfer_RUNNING, PauseReasons: []pb.Transfer_PauseReason{pb.Transfer_SYSTEM_POLICY}}
	publishing := func(next string) []*pb.Transfer {
		all := &pb.Progress{BytesDone: 10, BytesTotal: new(int64(10))}
		return []*pb.Transfer{{Id: "u", Status: pb.Transfer_RUNNING, Labels: map[string]string{"next": next}, Progress: all}}
	}
	for name, c := range map[string]struct {
		existing []*pb.Transfer
		method   string
		fixedID  bool
		wantLog  string
		wantID   string
		wantDone bool
		wantCode string
	}{
		"new":                            {wantLog: "create t", wantID: "t"},
		"paused":                         {existing: []*pb.Transfer{{Id: "t", Status: pb.Transfer_PAUSED, PauseReasons: []pb.Transfer_PauseReason{1}}}, wantLog: "resume t", wantID: "t"},
		"failed":                         {existing: []*pb.Transfer{{Id: "t", Status: pb.Transfer_FAILED}}, wantLog: "retry t", wantID: "t"},
		"complete and there":             {existing: []*pb.Transfer{completed("t", kept, ten)}, wantID: "t", wantDone: true},
		"complete, another size":         {existing: []*pb.Transfer{completed("t", kept, &pb.Progress{BytesDone: 7})}, wantLog: "create t-2", wantID: "t-2"},
		"complete and gone":              {existing: []*pb.Transfer{completed("t", nil, ten)}, wantLog: "create t-2", wantID: "t-2"},
		"gone, then complete":            {existing: []*pb.Transfer{completed("t", nil, ten), completed("t-2", kept, ten)}, wantID: "t-2", wantDone: true},
		"gone for the 1500th time":       {existing: []*pb.Transfer{completed("t-1500", nil, ten)}, wantLog: "create t-1501", wantID: "t-1501"},
		"canceled twice":                 {existing: []*pb.Transfer{{Id: "t", Status: 6}, {Id: "t-2", Status: 6}}, wantLog: "create t-3", wantID: "t-3"},
		"canceled, id given":             {existing: []*pb.Transfer{{Id: "t", Status: 6}}, fixedID: true, wantCode: "id.conflict"},
		"live with other options":        {existing: []*pb.Transfer{{Id: "t", Status: pb.Transfer_RUNNING}}, method: "POST", wantCode: "dest.busy"},
		"it runs unasked":                {existing: []*pb.Transfer{unasked}, method: "POST", wantLog: "pause u, replace u, resume u", wantID: "u"},
		"its publication fails":          {existing: publishing("QUEUED"), method: "POST", wantLog: "replace u", wantID: "u"},
		"its publication succeeds":       {existing: publishing("COMPLETED"), method: "POST", wantLog: "create t", wantID: "t"},
		"failed with other options":      {existing: []*pb.Transfer{{Id: "t", Status: pb.Transfer_FAILED}}, method: "POST", wantLog: "replace t, retry t", wantID: "t"},
		"another URL, paused":            {existing: []*pb.Transfer{{Id: "u", Status: pb.Transfer_PAUSED}}, method: "POST", wantLog: "replace u, resume u", wantID: "u"},
		"another URL, complete":          {existing: []*pb.Transfer{completed("u", kept, ten)}, wantLog: "create t", wantID: "t"},
		"live, --id, other options":      {existing: []*pb.Transfer{{Id: "t", Status: pb.Transfer_RUNNING}}, method: "POST", fixedID: true, wantCode: "id.conflict"},
		"one canceled, the next is live": {existing: []*pb.Transfer{{Id: "t", Status: 6}, {Id: "t-2", Status: pb.Transfer_RUNNING}}, wantID: "t-2"},
	} {
		s := &apitest.Transfers{ByID: map[string]*pb.Transfer{}}
		for _, old := range c.existing {
			s.ByID[old.GetId()] = old
		}
		handler := rpctest.Handler(s)
		server := httptest.NewServer(handler)
		cl, err := client.New(client.Config{Servers: []string{server.URL}})
		if err != nil {
			t.Fatal(err)
		}
		q := acquirer{session: &session.Session{Client: cl, Servers: []string{server.URL}}, start: true, derivedID: !c.fixedID}
		got, err := q.acquire(t.Context(), &pb.Transfer{Id: "t", Method: c.method})
		server.Close()
		if log := strings.Join(s.Log, ", "); log != c.wantLog || got.transfer.GetId() != c.wantID || got.done != c.wantDone {
			t.Errorf("%s: %q, transfer %q, done %v, %v", name, log, got.transfer.GetId(), got.done, err)
		}
		if code := codeOf(err); code != c.wantCode {
			t.Errorf("%s: %v, want code %q", name, err, c.wantCode)
		}
	}
}

func TestQueuedDownloadSourceIsNotReplaced(t *testing.T) {
	const other = "https://a.test/2/f"
	unreachable := &pb.Error{Code: "net.connect"}
	byUser := []pb.Transfer_PauseReason{pb.Transfer_APPLICATION}
	for name, c := range map[string]struct {
		last     *pb.Transfer
		source   string
		wantCode string
	}{
		"queued":                {&pb.Transfer{Status: pb.Transfer_QUEUED}, other, "dest.busy"},
		"queued, renewed URL":   {&pb.Transfer{Status: pb.Transfer_QUEUED}, "https://a.test/1/f?signature=2", ""},
		"queued after an error": {&pb.Transfer{Status: pb.Transfer_QUEUED, Error: unreachable}, other, "dest.busy"},
		"corrected host":        {&pb.Transfer{Status: pb.Transfer_QUEUED, Error: unreachable}, "https://b.test/1/f", ""},
		"another host":          {&pb.Transfer{Status: pb.Transfer_QUEUED}, "https://b.test/1/f", "dest.busy"},
		"failed":                {&pb.Transfer{Status: pb.Transfer_FAILED, Error: unreachable}, other, ""},
		"scheduled":             {&pb.Transfer{Status: pb.Transfer_PAUSED, WaitReason: "starts later"}, other, "dest.busy"},
		"scheduled and paused":  {&pb.Transfer{Status: pb.Transfer_PAUSED, WaitReason: "starts later", PauseReasons: byUser}, other, ""},
	} {
		c.last.Id = "u"
		c.last.Source = &pb.Endpoint{Url: "https://a.test/1/f?signature=1"}
		handler := rpctest.Handler(&apitest.Transfers{ByID: map[string]*pb.Transfer{"u": c.last}, Busy: "t"})
		server := httptest.NewServer(handler)
		cl, err := client.New(client.Config{Servers: []string{server.URL}})
		if err != nil {
			t.Fatal(err)
		}
		q := acquirer{session: &session.Session{Client: cl, Servers: []string{server.URL}}, start: true, derivedID: true}
		_, err = q.acquire(t.Context(), &pb.Transfer{Id: "t", Source: &pb.Endpoint{Url: c.source}})
		server.Close()
		if codeOf(err) != c.wantCode {
			t.Errorf("%s: a download of %s to the same destination got %v, want code %q", name, c.source, err, c.wantCode)
		}
	}
}

// comparingServer is a fake node with one download, which it compares with the requested source.
type comparingServer struct {
	apitest.Transfers
	source string
	err    error
}

func (s *comparingServer) FindResult(_ context.Context, r *pb.FindResultRequest) (*pb.FindResultResponse, error) {
	changed := !place.IsRenewal(s.source, r.GetTransfer().GetSource().GetUrl())
	return &pb.FindResultResponse{SourceChanged: &changed}, s.err
}

func TestRetryingDownloadSourceIsNotReplaced(t *testing.T) {
	const source = "https://a.test/get?id=7&signature=1"
	ann := []*pb.Header{{Name: "Authorization", Value: "Basic YW5uOng="}}
	for name, c := range map[string]struct {
		id, source string
		headers    []*pb.Header
		err        error
		want       bool
	}{
		"the same command":       {id: "u", source: source, want: true},
		"a renewed signature":    {source: "https://a.test/get?id=7&signature=2", want: true},
		"a corrected host":       {source: "https://b.test/get?id=7&signature=2", want: true},
		"another query":          {source: "https://a.test/get?id=8&signature=1"},
		"another host and query": {source: "https://b.test/get?id=8&signature=1"},
		"another user":           {id: "u", source: source, headers: ann},
		"the comparison fails":   {source: source, err: apitest.Refusal(connect.CodeFailedPrecondition, "state.conflict")},
	} {
		handler := rpctest.Handler(&comparingServer{source: source, err: c.err})
		server := httptest.NewServer(handler)
		cl, err := client.New(client.Config{Servers: []string{server.URL}})
		if err != nil {
			t.Fatal(err)
		}
		q := acquirer{session: &session.Session{Client: cl, Servers: []string{server.URL}}}
		last := &pb.Transfer{Id: "u", Status: pb.Transfer_QUEUED, Error: &pb.Error{}, SourceUserKey: new("bob"), Source: &pb.Endpoint{Url: "https://a.test/get"}}
		got, err := q.mayContinue(t.Context(), last, &pb.Transfer{Id: c.id, Source: &pb.Endpoint{Url: c.source}, Headers: c.headers})
		server.Close()
		if got != c.want || (err != nil) != (c.err != nil) {
			t.Errorf("%s: mayContinue returns %t and %v", name, got, err)
		}
	}
}

func TestIsUntouchedResult(t *testing.T) {
	path := filepath.Join(t.TempDir(), "f")
	if err := os.WriteFile(path, []byte("f"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Chtimes(path, time.Time{}, time.Unix(1e9, 0)); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		change func(*pb.Transfer)
		want   bool
	}{
		"downloaded":             {func(*pb.Transfer) {}, true},
		"adopted":                {func(d *pb.Transfer) { d.Skipped = true }, false},
		"canceled":               {func(d *pb.Transfer) { d.Status = pb.Transfer_CANCELED }, false},
		"replaced by an old one": {func(d *pb.Transfer) { d.FinishTime = timestamppb.New(time.Now().Add(-time.Hour)) }, false},
	} {
		last := &pb.Transfer{Status: pb.Transfer_COMPLETED, Progress: &pb.Progress{BytesDone: 1}, FinishTime: timestamppb.New(time.Now().Add(time.Hour))}
		c.change(last)
		if got := isUnmodified(path, last); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

// TestAcquireMany checks that completed downloads are listed once, and that the others are looked
// up by destination, because they may have changed since.
func TestAcquireMany(t *testing.T) {
	to := func(id string) *pb.Transfer {
		return &pb.Transfer{Id: id, Destination: &pb.Endpoint{Url: "file:///there/" + id[:1]}, Status: pb.Transfer_PAUSED}
	}
	complete := to("a")
	complete.Status = pb.Transfer_COMPLETED
	complete.Labels = map[string]string{"result": "there"}
	complete.Progress = &pb.Progress{BytesDone: 10}
	s := &apitest.Transfers{ByID: map[string]*pb.Transfer{"a": complete}}
	handler := rpctest.Handler(s)
	server := httptest.NewServer(handler)
	defer server.Close()
	cl, err := client.New(client.Config{Servers: []string{server.URL}})
	if err != nil {
		t.Fatal(err)
	}
	q := acquirer{session: &session.Session{Client: cl, Servers: []string{server.URL}}, start: true, derivedID: true}
	if q.last, err = listDownloads(t.Context(), q.session, 1); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"a", "b", "c"} {
		if found, err := q.acquire(t.Context(), to(want)); err != nil || found.transfer.GetId() != want || found.done != (want == "a") {
			t.Errorf("%s: transfer %q, done %v, %v", want, found.transfer.GetId(), found.done, err)
		}
	}
	if s.Lists != 3 {
		t.Errorf("%d lists were asked for", s.Lists)
	}
	s.Busy = "d"
	s.ByID["d-new"] = to("d-new")
	if found, err := q.acquire(t.Context(), to("d")); err != nil || found.transfer.GetId() != "d-new" {
		t.Errorf("begun since: transfer %q, %v", found.transfer.GetId(), err)
	}
	if last, err := listDownloads(t.Context(), q.session, 1); last != nil || err != nil {
		t.Errorf("too many: %v, %v", last, err)
	}
}

func codeOf(err error) string {
	if err == nil {
		return ""
	}
	return cli.Describe(err).GetCode()
}
