package api

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"
	"connectrpc.com/connect/v2/connectproto"
	"google.golang.org/protobuf/proto"

	"godwit/actors"
	"godwit/actors/record"
	"godwit/internal/apirevision"
	"godwit/node/api/apigate"
	"godwit/node/api/rpctest"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// testAPI is a handler on a real server with a fake engine behind it.
type testAPI struct {
	*httptest.Server
	engine  *fakeEngine
	cluster *fakeCluster
	sets    *fakeSets
	closing chan struct{}
	logs    *bytes.Buffer
}

func startAPI(t *testing.T, change func(*Config)) *testAPI {
	t.Helper()
	a := &testAPI{engine: newFake(), cluster: newFakeCluster(), sets: newFakeSets(), closing: make(chan struct{}), logs: &bytes.Buffer{}}
	cfg := Config{
		Engine: a.engine, Cluster: a.cluster, Sets: a.sets, Spooler: a.engine, SigningKeys: keysOf("page key of a test"), WebhookKeys: keysOf("page key of a test"), Closing: a.closing,
		LoopbackHosts: true, Ready: func() error { return nil },
		Commands: func(name string) bool { return name == "notify" }, Channels: func(name string) bool { return name == "ops" },
		Logger: slog.New(slog.NewTextHandler(a.logs, nil)),
	}
	if change != nil {
		change(&cfg)
	}
	a.Server = httptest.NewUnstartedServer(New(cfg))
	a.EnableHTTP2 = true
	a.StartTLS()
	t.Cleanup(a.Close)
	return a
}

func (a *testAPI) connect(opts ...connecthttp.Option) godwitv1connect.TransferServiceClient {
	return godwitv1connect.NewTransferServiceClient(rpctest.Client(a.Client(), a.URL, opts...))
}

// post calls a method as curl would and returns the status and the body. The service is
// TransferService unless method has the form SERVICE/METHOD.
func (a *testAPI) post(t *testing.T, method, body string, header ...string) (int, string) {
	t.Helper()
	if !strings.Contains(method, "/") {
		method = "TransferService/" + method
	}
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, a.URL+"/godwit.v1."+method, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Content-Type", "application/json")
	for i := 0; i < len(header); i += 2 {
		if header[i] == "Host" {
			req.Host = header[i+1]
			continue
		}
		req.Header.Set(header[i], header[i+1])
	}
	resp, err := a.Client().Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = resp.Body.Close() }()
	answer, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, string(answer)
}

// failed is what a failure looks like to a script.
type failed struct {
	Code    string
	Message string
	Details []struct {
		Type  string
		Debug pb.Error
	}
}

// wantFailure checks the status, stable code and field of a response.
func wantFailure(t *testing.T, status int, body string, wantStatus int, code errcode.Code, field string) {
	t.Helper()
	var f failed
	if err := json.Unmarshal([]byte(body), &f); err != nil {
		t.Fatalf("status %d, body %q: %v", status, body, err)
	}
	if status != wantStatus {
		t.Errorf("status %d, want %d: %s", status, wantStatus, body)
	}
	if !strings.HasPrefix(f.Message, string(code)) {
		t.Errorf("the message does not begin with %s: %s", code, body)
	}
	if len(f.Details) != 1 || f.Details[0].Type != "godwit.v1.Error" ||
		f.Details[0].Debug.Code != string(code) || f.Details[0].Debug.Field != field {
		t.Errorf("want code %s and field %q: %s", code, field, body)
	}
}

const goodTransfer = `{"transfer":{"id":"t1","source":{"url":"https://example.com/f?token=CANARY"},` +
	`"destination":{"url":"file:///srv/f"},"headers":[{"name":"Authorization","value":"Bearer CANARY"}],` +
	`"labels":{"team":"a"}},"start":false}`

func newMessage() *pb.Transfer {
	return &pb.Transfer{
		Id: "t1", Source: &pb.Endpoint{Url: "https://example.com/f"},
		Destination: &pb.Endpoint{Url: "file:///srv/f"},
	}
}

func TestCreateIsIdempotent(t *testing.T) {
	a := startAPI(t, nil)
	status, first := a.post(t, "CreateTransfer", goodTransfer)
	if status != http.StatusOK || !strings.Contains(first, `"status":"IDLE"`) {
		t.Fatalf("CreateTransfer = %d %s, want 200 and the status IDLE", status, first)
	}
	if status, again := a.post(t, "CreateTransfer", goodTransfer); status != http.StatusOK || again != first {
		t.Errorf("again: %d %s", status, again)
	}
	other := strings.Replace(goodTransfer, "/srv/f", "/srv/g", 1)
	status, body := a.post(t, "CreateTransfer", other)
	wantFailure(t, status, body, http.StatusConflict, errcode.IDConflict, "transfer.id")
	if _, now := a.post(t, "GetTransfer", `{"id":"t1"}`); now != first {
		t.Errorf("the conflict changed the transfer: %s", now)
	}
}

func TestCreateStartsAndNames(t *testing.T) {
	a := startAPI(t, nil)
	status, body := a.post(t, "CreateTransfer",
		`{"transfer":{"source":{"url":"http://example.com"},"destination":{"url":"s3://bucket/key"}}}`)
	var got struct{ ID, Status string }
	if err := json.Unmarshal([]byte(body), &got); err != nil || status != http.StatusOK {
		t.Fatalf("CreateTransfer without an id = %d %s, want 200 and JSON", status, body)
	}
	if len(got.ID) != 26 || got.Status != "QUEUED" {
		t.Errorf("id %q, status %q", got.ID, got.Status)
	}
}

func TestCommands(t *testing.T) {
	a := startAPI(t, nil)
	a.post(t, "CreateTransfer", goodTransfer)
	steps := []struct{ method, status string }{
		{"StartTransfer", "QUEUED"},
		{"PauseTransfer", "PAUSED"},
		{"ResumeTransfer", "QUEUED"},
		{"ResumeTransfer", "QUEUED"},
		{"CancelTransfer", "CANCELED"},
		{"CancelTransfer", "CANCELED"},
	}
	for _, step := range steps {
		status, body := a.post(t, step.method, `{"id":"t1"}`)
		if status != http.StatusOK || !strings.Contains(body, `"status":"`+step.status+`"`) {
			t.Fatalf("%s = %d %s, want 200 and the status %s", step.method, status, body, step.status)
		}
	}
	for _, method := range []string{"RetryTransfer", "ResumeTransfer", "PauseTransfer", "StartTransfer"} {
		status, body := a.post(t, method, `{"id":"t1"}`)
		wantFailure(t, status, body, http.StatusConflict, errcode.State, "")
	}
}

func TestAcknowledgeAndDelete(t *testing.T) {
	a := startAPI(t, nil)
	a.post(t, "CreateTransfer", goodTransfer)
	for _, method := range []string{"AcknowledgeTransfer", "DeleteTransfer"} {
		status, body := a.post(t, method, `{"id":"t1"}`)
		wantFailure(t, status, body, http.StatusConflict, errcode.State, "")
	}
	a.post(t, "CancelTransfer", `{"id":"t1"}`)
	for range 2 {
		status, body := a.post(t, "AcknowledgeTransfer", `{"id":"t1"}`)
		if status != http.StatusOK || !strings.Contains(body, `"acknowledgeTime":"2026-05-04T03:02:01Z"`) {
			t.Fatalf("AcknowledgeTransfer = %d %s, want 200 and the acknowledgeTime 2026-05-04T03:02:01Z", status, body)
		}
	}
	if _, body := a.post(t, "ListTransfers", `{"unacknowledged":true}`); strings.Contains(body, `"t1"`) {
		t.Errorf("listed: %s", body)
	}
	if status, body := a.post(t, "DeleteTransfer", `{"id":"t1"}`); status != http.StatusOK || body != "{}" {
		t.Fatalf("DeleteTransfer = %d %s, want 200 {}", status, body)
	}
	status, body := a.post(t, "DeleteTransfer", `{"id":"t1"}`)
	wantFailure(t, status, body, http.StatusNotFound, errcode.NotFound, "")
}

// TestResolverSecretIsMade checks that a repeated call gets the same response, and that no other
// call returns the secret.
func TestResolverSecretIsMade(t *testing.T) {
	a := startAPI(t, nil)
	create := strings.Replace(goodTransfer, `"id":"t1"`, `"id":"t1","attentionTtl":"90s","resolver":{"url":"https://r.example/?CANARY"}`, 1)
	status, first := a.post(t, "CreateTransfer", create)
	if status != http.StatusOK || !strings.Contains(first, `"resolver":{"url":"https://r.example/","secret":"whsec_`) || !strings.Contains(first, `"attentionTtl":"90s"`) {
		t.Fatalf("CreateTransfer = %d %s, want 200, the resolver's URL without its query, a new secret and the attentionTtl 90s",
			status, first)
	}
	if _, again := a.post(t, "CreateTransfer", create); again != first {
		t.Errorf("again: %s", again)
	}
	if _, body := a.post(t, "GetTransfer", `{"id":"t1"}`); strings.Contains(body, "whsec_") {
		t.Errorf("shown: %s", body)
	}
	if _, e := request.ParseSecret(a.engine.snaps["t1"].State.Spec.Resolver.Secret, ""); e != nil {
		t.Errorf("ParseSecret of the generated secret: %v", e)
	}
	given := strings.Replace(create, `CANARY"}`, `CANARY","secret":"whsec_c2VjcmV0IHNlY3JldCBzZWNyZXQgc2VjcmV0"}`, 1)
	if _, body := a.post(t, "CreateTransfer", strings.Replace(given, `"t1"`, `"t2"`, 1)); strings.Contains(body, "whsec_") {
		t.Errorf("shown: %s", body)
	}
}

func TestListOfGroups(t *testing.T) {
	a := startAPI(t, nil)
	a.post(t, "CreateTransfer", strings.Replace(goodTransfer, `"id":"t1"`, `"id":"t1","group":"g","completionGroup":"c"`, 1))
	for filter, want := range map[string]bool{
		`{"group":"g"}`: true, `{"group":"h"}`: false, `{"completionGroup":"c"}`: true, `{"completionGroup":"d"}`: false,
		`{"group":"g","completionGroup":"d"}`: false,
	} {
		_, body := a.post(t, "ListTransfers", filter)
		if got := strings.Contains(body, `"group":"g"`) && strings.Contains(body, `"completionGroup":"c"`); got != want {
			t.Errorf("ListTransfers(%s) = %s, want the transfer listed: %t", filter, body, want)
		}
	}
}

func TestUpdate(t *testing.T) {
	a := startAPI(t, nil)
	a.post(t, "CreateTransfer", goodTransfer)
	status, body := a.post(t, "UpdateTransfer", `{"id":"t1","etag":"v1","priority":"HIGH","limitRate":"2048",`+
		`"url":"HTTPS://Example.com:443/g","headers":[{"name":"x-a","value":"b"}],"replaceHeaders":true}`)
	if status != http.StatusOK || !strings.Contains(body, `"priority":"HIGH"`) || !strings.Contains(body, `"limitRate":"2048"`) {
		t.Fatalf("UpdateTransfer = %d %s, want 200, the priority HIGH and the limitRate 2048", status, body)
	}
	spec := a.engine.snaps["t1"].State.Spec
	if spec.Source.URL() != "https://example.com/g" || len(spec.Server().Headers) != 1 || spec.Server().Headers[0].Name != "X-A" {
		t.Errorf("not normalized: %+v", spec)
	}
	_, body = a.post(t, "UpdateTransfer", `{"id":"t1","headers":[{"name":"x-b","value":"1"}],"appendHeaders":[{"name":"x-b","value":"2"}],"removeHeaders":["x-A"]}`)
	want := []place.Header{{Name: "X-B", Value: "1"}, {Name: "X-B", Value: "2"}}
	if got := a.engine.snaps["t1"].State.Spec.Server().Headers; !slices.Equal(got, want) {
		t.Errorf("the headers are %v: %s", got, body)
	}
	status, body = a.post(t, "UpdateTransfer", `{"id":"t1","etag":"v1","priority":"LOW"}`)
	wantFailure(t, status, body, http.StatusPreconditionFailed, errcode.Stale, "")
}

func TestListPages(t *testing.T) {
	a := startAPI(t, nil)
	client := a.connect()
	for _, id := range []string{"a", "b", "c", "d", "e"} {
		m := newMessage()
		m.Id = id
		if _, err := client.CreateTransfer(t.Context(), &pb.CreateTransferRequest{Transfer: m}); err != nil {
			t.Fatal(err)
		}
	}
	var ids []string
	req := &pb.ListTransfersRequest{PageSize: 2, Statuses: []pb.Transfer_Status{pb.Transfer_QUEUED}}
	for {
		page, err := client.ListTransfers(t.Context(), req)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range page.GetTransfers() {
			ids = append(ids, m.GetId())
		}
		req.PageToken = page.GetNextPageToken()
		if req.PageToken == "" {
			break
		}
	}
	if got := strings.Join(ids, ""); got != "abcde" {
		t.Fatalf("the pages hold %q", got)
	}
}

// TestSummary checks that the summary has every status and counts the transfers that need
// attention.
func TestSummary(t *testing.T) {
	a := startAPI(t, nil)
	want := `{"transfers":{"CANCELED":0,"COMPLETED":0,"FAILED":3,"IDLE":0,"PAUSED":0,"QUEUED":0,"RUNNING":2},` +
		`"downloadRate":"1099511627776","uploadRate":"0","rates":{},"needsAttention":3,"attentionCodes":{"disk.full":1,"http.status":2},"incomplete":true}`
	if status, body := a.post(t, "GetSummary", `{}`); status != 200 || body != want {
		t.Errorf("GetSummary = %d %s, want 200 %s", status, body, want)
	}
}

func TestPageTokensAreAuthenticated(t *testing.T) {
	p := pageTokens{keys: keysOf("ours")}
	foreign := pageTokens{keys: keysOf("theirs")}
	cursor := actors.Cursor{Key: fakeEpoch.UnixNano(), ID: "t1"}
	req := &pb.ListTransfersRequest{Statuses: []pb.Transfer_Status{pb.Transfer_FAILED}}
	token := p.encode(cursor, req)
	with := func(token string, statuses ...pb.Transfer_Status) *pb.ListTransfersRequest {
		return &pb.ListTransfersRequest{PageToken: token, Statuses: statuses, PageSize: 7}
	}
	got, err := p.decode(with(token, pb.Transfer_FAILED))
	if err != nil || got != cursor {
		t.Fatalf("decode of an encoded token = %+v, %v; want %+v, nil", got, err, cursor)
	}
	flipped := []byte(token)
	flipped[3] ^= 1
	for name, req := range map[string]*pb.ListTransfersRequest{
		"other filter": with(token, pb.Transfer_IDLE),
		"no filter":    with(token),
		"group":        {PageToken: token, Statuses: req.GetStatuses(), Group: "g"},
		"completion":   {PageToken: token, Statuses: req.GetStatuses(), CompletionGroup: "g"},
		"acknowledged": {PageToken: token, Statuses: req.GetStatuses(), Unacknowledged: true},
		"order":        {PageToken: token, Statuses: req.GetStatuses(), NewestFirst: true},
		"foreign":      with(foreign.encode(cursor, req), pb.Transfer_FAILED),
		"changed":      with(string(flipped), pb.Transfer_FAILED),
		"cut":          with(token[:len(token)-4], pb.Transfer_FAILED),
		"no base64":    with("%%%", pb.Transfer_FAILED),
		"line end":     with(token[:8]+"\n"+token[8:], pb.Transfer_FAILED),
		"long":         with(strings.Repeat("A", 4096), pb.Transfer_FAILED),
		"short":        with("AAAA", pb.Transfer_FAILED),
	} {
		if _, err := p.decode(req); !errors.Is(err, &errcode.Error{Code: errcode.PageToken}) {
			t.Errorf("%s: decode: %v, want %s", name, err, errcode.PageToken)
		}
	}
}

func FuzzPageToken(f *testing.F) {
	p := pageTokens{keys: keysOf("ours")}
	good := p.encode(actors.Cursor{Key: fakeEpoch.UnixNano(), ID: "t1"}, &pb.ListTransfersRequest{})
	f.Add(good)
	f.Add("")
	f.Fuzz(func(t *testing.T, token string) {
		if c, err := p.decode(&pb.ListTransfersRequest{PageToken: token}); err == nil && token != "" && token != good {
			t.Fatalf("a forged token was accepted: %+v", c)
		}
	})
}

func TestWatchStreamsUntilTerminal(t *testing.T) {
	for name, opts := range map[string][]connecthttp.Option{
		"connect": nil, "json": {connecthttp.WithProtoJSON()}, "grpc": {connecthttp.WithGRPC()}, "grpc-web": {connecthttp.WithGRPCWeb()},
	} {
		t.Run(name, func(t *testing.T) {
			a := startAPI(t, nil)
			stream, err := a.connect(opts...).WatchTransfers(t.Context(),
				&pb.WatchTransfersRequest{Ids: []string{"t1", "t1"}})
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = stream.Close() }()
			want := []transfer.Phase{transfer.PhaseRunning, transfer.PhaseCompleted}
			for _, phase := range want {
				a.engine.changes <- &record.View{State: transfer.State{Phase: phase, Spec: request.Spec{ID: "t1"}}}
				response, err := stream.Receive()
				if err != nil {
					t.Fatal(err)
				}
				if got := response.GetTransfer().GetStatus().String(); got != string(phase) {
					t.Fatalf("status %s, want %s", got, phase)
				}
			}
			close(a.engine.changes)
			if _, err := stream.Receive(); !errors.Is(err, io.EOF) {
				t.Fatalf("the stream continues, or failed: %v", err)
			}
		})
	}
}

func TestStreamsEndWhenTheNodeStops(t *testing.T) {
	a := startAPI(t, nil)
	stream, err := a.connect().WatchTransfers(t.Context(), &pb.WatchTransfersRequest{})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = stream.Close() }()
	close(a.closing)
	if response, err := stream.Receive(); connect.CodeOf(err) != connect.CodeUnavailable {
		t.Fatalf("the stream gave %v, %v; want unavailable", response, err)
	}
}

func TestReadStreamsFromOffset(t *testing.T) {
	a := startAPI(t, nil)
	a.engine.result = bytes.Repeat([]byte("0123456789"), 100_000)
	stream, err := a.connect().ReadTransfer(t.Context(), &pb.ReadTransferRequest{Id: "t1", Offset: 15})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = stream.Close() }()
	var got []byte
	for response, err := range rpctest.Messages(stream) {
		if err != nil {
			t.Fatal(err)
		}
		if n := len(response.GetData()); n > readChunk {
			t.Fatalf("a chunk of %d bytes", n)
		}
		got = append(got, response.GetData()...)
	}
	if !bytes.Equal(got, a.engine.result[15:]) {
		t.Fatalf("%d bytes", len(got))
	}
}

func TestExplain(t *testing.T) {
	a := startAPI(t, nil)
	a.post(t, "CreateTransfer", goodTransfer)
	status, body := a.post(t, "ExplainTransfer", `{"id":"t1"}`)
	if status != http.StatusOK || !strings.Contains(body, "It waits for a slot.") {
		t.Fatalf(`ExplainTransfer = %d %s, want 200 and "It waits for a slot."`, status, body)
	}
}

func TestErrorDetailReachesClients(t *testing.T) {
	for name, opts := range map[string][]connecthttp.Option{
		"connect": nil, "json": {connecthttp.WithProtoJSON()}, "grpc": {connecthttp.WithGRPC()}, "grpc-web": {connecthttp.WithGRPCWeb()},
	} {
		t.Run(name, func(t *testing.T) {
			a := startAPI(t, nil)
			_, err := a.connect(opts...).GetTransfer(t.Context(), &pb.GetTransferRequest{Id: "none"})
			ce, ok := errors.AsType[*connect.Error](err)
			if !ok || ce.Code() != connect.CodeNotFound || len(ce.Details()) != 1 {
				t.Fatalf("GetTransfer of an unknown id: %v, want not_found with one detail", err)
			}
			detail, err := connectproto.UnmarshalErrorDetail(ce.Details()[0])
			if err != nil {
				t.Fatal(err)
			}
			want := &pb.Error{Code: "transfer.not_found", WebErrorStatus: "NOT_FOUND"}
			got := proto.CloneOf(detail.(*pb.Error))
			got.Message = ""
			if !proto.Equal(got, want) {
				t.Fatalf("detail %v, want %v", got, want)
			}
		})
	}
}

func TestLaterRevisionIsNotExecuted(t *testing.T) {
	a := startAPI(t, nil)
	create := func(revision int) (int, string) {
		return a.post(t, "CreateTransfer", goodTransfer, "Content-Type", fmt.Sprintf("application/json; revision=%d", revision))
	}
	status, body := create(apirevision.Current + 1)
	wantFailure(t, status, body, http.StatusUnsupportedMediaType, errcode.MediaType, "")
	if status, body := create(apirevision.Current); status != http.StatusOK || a.engine.creates != 1 {
		t.Errorf("the current revision got %d %s after %d creations, want 200 and 1", status, body, a.engine.creates)
	}
	ctx, call := connect.NewClientContext(t.Context())
	_, err := a.connect().GetTransfer(ctx, &pb.GetTransferRequest{Id: "none"})
	if got := apirevision.Parse(call.ResponseHeader().Get(apirevision.Header)); got != apirevision.Current {
		t.Errorf("the response (%v) announces revision %d, want %d", err, got, apirevision.Current)
	}
}

func TestUnknownErrorsStayInside(t *testing.T) {
	a := startAPI(t, nil)
	a.engine.err = errors.New("dial tcp: CANARY")
	status, body := a.post(t, "GetTransfer", `{"id":"t1"}`)
	wantFailure(t, status, body, http.StatusInternalServerError, errcode.Internal, "")
	if strings.Contains(body, "CANARY") {
		t.Errorf("the cause was answered: %s", body)
	}
	if !strings.Contains(a.logs.String(), "CANARY") {
		t.Errorf("the operator cannot find the cause")
	}
}

func TestEveryCodeHasItsConnectCode(t *testing.T) {
	for _, info := range errcode.Codes() {
		out, status := apigate.Failure(&errcode.Error{Code: info.Code, Err: errors.New("CANARY")})
		if status != info.HTTP || strings.Contains(out.Error(), "CANARY") || len(out.Details()) != 1 {
			t.Errorf("Failure(%s) = %d, %v; want %d and an error with one detail that hides its cause", info.Code, status, out, info.HTTP)
		}
		if info.HTTP < 500 && (out.Code() == connect.CodeInternal || out.Code() == connect.CodeUnavailable) {
			t.Errorf("%s is the client's fault but answers %s", info.Code, out.Code())
		}
	}
	if out, _ := apigate.Failure(context.Canceled); out.Code() != connect.CodeCanceled {
		t.Errorf("canceled: %v", out)
	}
}

// TestNothingSecretIsShown checks that a client's secrets appear neither in the response of any
// method nor in the log.
func TestNothingSecretIsShown(t *testing.T) {
	a := startAPI(t, nil)
	create := `{"transfer":{"id":"t1","source":{"url":"https://example.com/f?token=CANARY"},"method":"POST",` +
		`"mirrors":[{"url":"https://mirror.example/f?sig=CANARY"}],"body":"Q0FOQVJZ",` +
		`"destination":{"url":"file:///srv/f"},"headers":[{"name":"Cookie","value":"CANARY"}]},"start":false}`
	calls := []struct{ method, body string }{
		{"CreateTransfer", create},
		{"GetTransfer", `{"id":"t1"}`},
		{"ListTransfers", `{}`},
		{"ExplainTransfer", `{"id":"t1"}`},
		{"UpdateTransfer", `{"id":"t1","url":"https://example.com/g?CANARY","headers":[{"name":"X","value":"CANARY"}],"replaceHeaders":true}`},
		{"UpdateTransfer", `{"id":"t1","url":"https://user:CANARY@example.com/"}`},
		{"UpdateTransfer", `{"id":"t1","limitRate":"CANARY"}`},
		{"CreateTransfer", strings.Replace(create, "/srv/f", "/srv/g", 1)},
		{"CreateTransfer", strings.Replace(create, `"id":"t1"`, `"id":"t2","expectedSize":"CANARY"`, 1)},
		{"CreateTransfer", strings.Replace(create, `"method":"POST"`, `"method":"CANARY CANARY"`, 1)},
		{"GetTransfer", `{"id":"CANARY?"}`},
	}
	for _, call := range calls {
		if _, body := a.post(t, call.method, call.body); strings.Contains(body, "CANARY") || strings.Contains(body, "Q0FOQVJZ") {
			t.Errorf("%s shows the secret: %s", call.method, body)
		}
	}
	if strings.Contains(a.logs.String(), "CANARY") {
		t.Errorf("the log holds the secret: %s", a.logs)
	}
}

func TestMessagesTooLargeInEveryProtocol(t *testing.T) {
	for name, opts := range map[string][]connecthttp.Option{
		"connect": nil, "json": {connecthttp.WithProtoJSON()}, "grpc": {connecthttp.WithGRPC()}, "grpc-web": {connecthttp.WithGRPCWeb()},
	} {
		t.Run(name, func(t *testing.T) {
			a := startAPI(t, nil)
			m := newMessage()
			m.Body = make([]byte, 5<<20)
			_, err := a.connect(opts...).CreateTransfer(t.Context(), &pb.CreateTransferRequest{Transfer: m})
			// The server may close the connection before the client has sent the whole request.
			if code := connect.CodeOf(err); code != connect.CodeResourceExhausted && code != connect.CodeUnavailable && code != connect.CodeUnknown {
				t.Fatalf("CreateTransfer with a body of 5 MiB: %v, want resource_exhausted, unavailable or unknown", err)
			}
			if err == nil || a.engine.creates != 0 {
				t.Fatal("it was taken")
			}
		})
	}
}

func keysOf(texts ...string) func() [][]byte {
	return func() (keys [][]byte) {
		for _, text := range texts {
			keys = append(keys, []byte(text))
		}
		return keys
	}
}
