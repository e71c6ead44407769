package translate

import (
	"bytes"
	"encoding/json"
	"flag"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"pgregory.net/rapid"

	"godwit/actors"
	"godwit/actors/record"
	_ "godwit/internal/seedtest"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer"
	"godwit/transfer/completion"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/parts"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/task"
)

var rewrite = flag.Bool("rewrite", false, "write golden files anew")

// epoch is the creation time of the test data.
var epoch = time.Date(2026, 5, 4, 3, 2, 1, 0, time.UTC)

// full returns a transfer with every visible field set.
func full() *record.View {
	st := transfer.State{
		Spec: request.Spec{
			ID: "01J9ZQ0000000000000000000A", Direction: request.Download, Method: "GET",
			Source: place.End{
				Place:   place.Of("https://example.com/f?token=CANARY"),
				Headers: []place.Header{{Name: "Authorization", Value: "CANARY"}},
			}, Mirrors: []place.Place{place.Of("https://m.example/f?CANARY")},
			Destination: place.EndAt("s3://bucket/key"),
			Body:        []byte("CANARY"), SHA256: "00", WantSHA256: true, Size: 3 << 20, IfExists: request.IfExistsSkip,
			Priority: request.PriorityDefault, Cost: request.CostDefault, PartSize: 1 << 20, Connections: 4,
			Group: "g", CompletionGroup: "c", AttentionTTL: time.Hour,
			MaxSize: 1 << 40, MaxTime: time.Minute, Listed: true,
			Resolver:      request.Webhook{URL: "https://resolver.example/?CANARY", Secret: "CANARY"},
			Notifications: []request.Notification{{Channel: "log", Success: "{id} is there", TTL: time.Minute}},
			RateLimit:     1 << 20, Retries: 3, Recoverable: []int{503}, Labels: map[string]string{"team": "a"},
		},
		Phase:  transfer.PhasePaused,
		Pauses: []transfer.PauseReason{transfer.PauseApplication, transfer.PauseRecoverableError},
		Gen: transfer.Generation{
			Number: 1, Resumable: true,
			Plan: parts.Plan{Size: 3 << 20, PartSize: 1 << 20},
		},
		Attempts: 1,
		Response: content.Response{
			ActualURL: "https://cdn.example/f?CANARY", StatusCode: 206,
			Headers: []place.Header{{Name: "Etag", Value: `"v1"`}},
		},
		Err:    &errcode.Error{Code: errcode.Status, Message: "the server says 404", Status: 404},
		SHA256: "0123", CRC64: 0x0102030405060708, HasCRC64: true,
		WaitReason:        "the link lte is closed",
		AttentionDeadline: epoch.Add(time.Hour), Acknowledged: epoch,
		History: []transfer.Attempt{
			{Time: epoch, URL: "https://example.com/f", Node: "n1", Status: 503, Err: &errcode.Error{Code: errcode.StatusRetry, Message: "busy"}},
			{Time: epoch, URL: "https://example.com/f", Node: "n2", Status: 206, Offset: 1 << 20},
		},
		Created: epoch, Updated: epoch.Add(time.Minute),
	}
	st.Gen.Ledger.Add(parts.Part{Number: 1, Size: 1 << 20})
	return &record.View{State: st, Node: "n1", Epoch: 3, ETag: "etag", InFlight: 5, OnWire: 1<<20 + 5}
}

// fullUpload returns an upload with every visible field set.
func fullUpload() *record.View {
	st := transfer.State{
		Spec: request.Spec{
			ID: "u", Direction: request.Upload, Method: "POST", Destination: place.End{
				Place:   place.Of("https://example.com/u?token=CANARY"),
				Headers: []place.Header{{Name: "Authorization", Value: "CANARY"}},
			},
			Size: content.UnknownSize,
			Outgoing: request.Outgoing{
				Protocol: outgoing.ProtocolAuto, Spooled: true, IdempotencyKey: "key", RepeatUnsafe: true, DigestHeaders: true, Expect: true,
				Form: request.Form{Subtype: "form-data", Boundary: "b", Parts: []request.FormPart{
					{Name: "text", Text: "CANARY", Headers: []place.Header{{Name: "X-Secret", Value: "CANARY"}}},
					{Name: "file", FileName: "f.bin", Source: place.Of("file:///srv/f"), Pin: request.Pin{Size: 3 << 20}},
				}},
				Presigned: request.Presigned{
					PartURLs: []string{"https://s3.example/p?CANARY"}, CompleteURL: "https://s3.example/c?CANARY",
					AbortURL: "https://s3.example/a?CANARY", ObjectURL: "https://s3.example/o?CANARY",
				},
			},
		},
		Phase: transfer.PhaseRunning,
		Session: outgoing.Session{
			Protocol: outgoing.ProtocolTus, Reason: "it answered OPTIONS", URL: "https://example.com/u/CANARY",
			Offset: 1 << 20, Expires: epoch.Add(time.Hour),
			Parts: []outgoing.SessionPart{{Number: 2, Offset: 1 << 20, Size: 10, Ref: "CANARY"}, {Number: 4, Offset: 2 << 20, Size: 10, Ref: "CANARY"}},
		},
		MaybeDuplicate: true,
		Response:       content.Response{ActualURL: "https://example.com/u?CANARY", StatusCode: 503},
		Answer:         []byte("CANARY"), AnswerSize: 1 << 20,
		Created: epoch, Updated: epoch,
	}
	return &record.View{State: st, Node: "n1", Epoch: 3, ETag: "etag", InFlight: 5, OnWire: 1<<20 + 25}
}

func transferJSON(t *testing.T, m proto.Message) []byte {
	t.Helper()
	raw, err := EncodeJSON(m)
	if err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	if err := json.Indent(&out, raw, "", "  "); err != nil {
		t.Fatal(err)
	}
	return append(out.Bytes(), '\n')
}

func TestTransferAsJSON(t *testing.T) {
	golden := map[string]*record.View{
		"full.json":   full(),
		"upload.json": fullUpload(),
		"fresh.json":  {State: transfer.State{Phase: transfer.PhaseIdle, Spec: request.Spec{ID: "t", Size: content.UnknownSize, Direction: request.Download, Source: place.EndAt("http://h/"), Destination: place.EndAt("file:///f")}}},
	}
	for name, view := range golden {
		got := transferJSON(t, ToMessage(view))
		path := filepath.Join("testdata", name)
		if *rewrite {
			if err := os.WriteFile(path, got, 0o644); err != nil {
				t.Fatal(err)
			}
		}
		want, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(got, want) {
			t.Errorf("%s: got\n%s", name, got)
		}
		if bytes.Contains(got, []byte("CANARY")) {
			t.Errorf("%s shows a secret", name)
		}
	}
}

// documented is the example in the documentation of the API. A response must have all of its
// fields, with the same types.
const documented = `{"id":"01J","direction":"DOWNLOAD","status":"PAUSED","pauseReasons":["APPLICATION"],
 "source":{"url":""}, "destination":{"url":""}, "method":"GET",
 "progress":{"bytesDone":"0","bytesTotal":"0","bytesOnWire":"0","restarts":0,"generation":1,
             "ranges":[{"offset":"0","length":"1048576"}]},
 "owner":{"node":"n1","epoch":"3"}, "attempts":1, "group":"","completionGroup":"","priority":"DEFAULT",
 "costPolicy":"DEFAULT","response":{"actualUrl":"","statusCode":206,"headers":[{"name":"","value":""}],"resumable":true},
 "error":{"code":"http.status","message":"","retryable":false,"webErrorStatus":"NOT_FOUND"},
 "checksums":{"sha256":"hex","crc64nvme":"base64"}, "labels":{}, "createTime":"","updateTime":"","etag":""}`

func TestTransferHasTheDocumentedShape(t *testing.T) {
	var want, got any
	if err := json.Unmarshal([]byte(documented), &want); err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(transferJSON(t, ToMessage(full())), &got); err != nil {
		t.Fatal(err)
	}
	sameShape(t, "transfer", want, got)
}

func sameShape(t *testing.T, path string, want, got any) {
	t.Helper()
	switch want := want.(type) {
	case map[string]any:
		object, ok := got.(map[string]any)
		if !ok {
			t.Errorf("%s is %T, want an object", path, got)
			return
		}
		for key, value := range want {
			if _, ok := object[key]; !ok {
				t.Errorf("%s has no %s", path, key)
				continue
			}
			sameShape(t, path+"."+key, value, object[key])
		}
	case []any:
		list, ok := got.([]any)
		if !ok || len(list) == 0 {
			t.Errorf("%s is %v, want a list", path, got)
			return
		}
		sameShape(t, path+"[0]", want[0], list[0])
	case string:
		if _, ok := got.(string); !ok {
			t.Errorf("%s is %T, want a string", path, got)
		}
	case float64:
		if _, ok := got.(float64); !ok {
			t.Errorf("%s is %T, want a number", path, got)
		}
	case bool:
		if _, ok := got.(bool); !ok {
			t.Errorf("%s is %T, want a boolean", path, got)
		}
	}
}

func TestBytesTotal(t *testing.T) {
	size := func(v int64) *int64 { return &v }
	for name, tt := range map[string]struct {
		declared int64
		plan     parts.Plan
		want     *int64
	}{
		"nothing known":        {content.UnknownSize, parts.Plan{}, nil},
		"declared":             {7, parts.Plan{}, size(7)},
		"answered":             {content.UnknownSize, parts.Plan{Size: 9, PartSize: 5}, size(9)},
		"answered, no length":  {content.UnknownSize, parts.Plan{Size: content.UnknownSize, PartSize: 5}, nil},
		"empty content":        {content.UnknownSize, parts.Plan{PartSize: 5}, size(0)},
		"declared but changed": {7, parts.Plan{Size: content.UnknownSize, PartSize: 5}, nil},
	} {
		view := record.View{State: transfer.State{
			Spec: request.Spec{Size: tt.declared},
			Gen:  transfer.Generation{Plan: tt.plan},
		}}
		got := progress(&view).BytesTotal
		if (got == nil) != (tt.want == nil) || (got != nil && *got != *tt.want) {
			t.Errorf("%s: %v, want %v", name, got, tt.want)
		}
	}
}

func TestBytesOnWireNeverFall(t *testing.T) {
	running := record.View{OnWire: 9, State: transfer.State{OnWire: 5}}
	atRest := record.View{State: transfer.State{OnWire: 9}}
	a := progress(&running).GetBytesOnWire()
	b := progress(&atRest).GetBytesOnWire()
	if a != 9 || b != 9 {
		t.Fatalf("running %d, at rest %d, want 9", a, b)
	}
}

func TestChecksumIsBigEndianBase64(t *testing.T) {
	got := checksums(&transfer.State{CRC64: 0x0102030405060708, HasCRC64: true}).GetCrc64Nvme()
	if got != "AQIDBAUGBwg=" {
		t.Fatalf("crc64nvme is %s", got)
	}
}

// TestSpecRoundTrip checks that the visible fields of a spec equal the request.
func TestSpecRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		in := &pb.Transfer{
			Id:          rapid.StringMatching(`[a-z][a-z0-9]{0,20}`).Draw(t, "id"),
			Source:      &pb.Endpoint{Url: "https://example.com/" + rapid.StringMatching(`[a-z]{0,9}`).Draw(t, "path")},
			Destination: &pb.Endpoint{Url: "file:///srv/" + rapid.StringMatching(`[a-z]{1,9}`).Draw(t, "file")},
			Priority:    pb.PriorityClass_Priority(rapid.Int32Range(1, 3).Draw(t, "priority")),
			CostPolicy:  pb.CostClass_CostPolicy(rapid.Int32Range(1, 3).Draw(t, "cost")),
			IfExists:    pb.ExistsPolicy_IfExists(rapid.Int32Range(1, 3).Draw(t, "exists")),
			Connections: rapid.Int32Range(0, 64).Draw(t, "connections"),
			LimitRate:   rapid.Int64Range(1<<10, 1<<40).Draw(t, "rate"),
			PartSize:    rapid.Int64Range(4<<10, 5<<30).Draw(t, "part"),
		}
		retries := rapid.Int32Range(0, 1000).Draw(t, "retries")
		in.Retries = &retries
		in.Kind = new("download") // an older client sends it back
		spec, e := ToSpec(in)
		if e == nil {
			spec, e = request.Normalize(spec)
		}
		if e != nil {
			t.Fatalf("ToSpec and Normalize of %v: %v", in, e)
		}
		out := ToMessage(&record.View{State: transfer.State{Spec: spec}})
		in.Direction = pb.Transfer_DOWNLOAD
		in.Method = http.MethodGet
		out.Progress = nil
		out.Status = 0
		if !proto.Equal(in, out) {
			t.Fatalf("in  %v\nout %v", in, out)
		}
	})
}

// TestUploadRoundTrip is like TestSpecRoundTrip for the fields of uploads.
func TestUploadRoundTrip(t *testing.T) {
	in := &pb.Transfer{
		Id: "u", Direction: pb.Transfer_UPLOAD, Destination: &pb.Endpoint{Url: "https://example.com/u?CANARY"},
		Upload: &pb.Upload{
			Protocol: "put", IdempotencyKey: "key", RepeatUnsafe: true, DigestHeaders: true, ExpectContinue: true, Spooled: true,
			Form: &pb.Form{Subtype: "mixed", Boundary: "b", Parts: []*pb.FormPart{
				{Name: "a", Text: "CANARY", Headers: []*pb.Header{{Name: "X", Value: "CANARY"}}},
				{FileName: "f", Source: &pb.Endpoint{Url: "file:///srv/f"}},
			}},
			Presigned: &pb.Presigned{PartUrls: []string{"https://h/1"}, CompleteUrl: "https://h/c", AbortUrl: "https://h/a", ObjectUrl: "https://h/o"},
		},
	}
	spec, e := ToSpec(in)
	if e != nil {
		t.Fatalf("ToSpec of the upload: %v", e)
	}
	want := request.Presigned{PartURLs: []string{"https://h/1"}, CompleteURL: "https://h/c", AbortURL: "https://h/a", ObjectURL: "https://h/o"}
	if got := spec.Outgoing.Presigned; !reflect.DeepEqual(got, want) {
		t.Errorf("presigned: %v", got)
	}
	if p := spec.Outgoing.Form.Parts; len(p) != 2 || p[0].Text != "CANARY" || len(p[0].Headers) != 1 || p[1].Source.URL() != "file:///srv/f" {
		t.Errorf("parts: %v", p)
	}
	out := ToMessage(&record.View{State: transfer.State{Spec: spec}})
	in.Upload.Presigned = nil
	in.Upload.Form.Parts[0].Text = ""
	in.Upload.Form.Parts[0].Headers = nil
	if !proto.Equal(in.GetUpload(), out.GetUpload()) || out.GetDestination().GetUrl() != "https://example.com/u" {
		t.Errorf("in  %v\nout %v", in, out)
	}
}

func TestSentRanges(t *testing.T) {
	view := fullUpload()
	st := &view.State
	if got := sentRanges(st); len(got) != 2 || got[0].GetLength() != 1<<20+10 || got[1].GetOffset() != 2<<20 {
		t.Errorf("on the way: %v", got)
	}
	st.Phase = transfer.PhaseCompleted
	if got := sentRanges(st); len(got) != 1 || got[0].GetLength() != st.Spec.ContentSize() {
		t.Errorf("completed: %v", got)
	}
	if got := sentRanges(&transfer.State{}); got != nil {
		t.Errorf("nothing yet: %v", got)
	}
}

func TestBinaryEnumsOutOfRange(t *testing.T) {
	m := &pb.Transfer{Priority: 99}
	if _, e := ToSpec(m); e == nil || e.Code != errcode.Enum {
		t.Fatalf("ToSpec with the priority 99: %v, want %s", e, errcode.Enum)
	}
}

func TestShownTemplate(t *testing.T) {
	for text, want := range map[string]string{
		"{destination}": "{destination}", "{destination}?CANARY": "{destination}", "{name}": "REDACTED",
		"https://h/{name}?CANARY": "https://h/{name}", "https://bob:CANARY@h/a#CANARY": "https://h/a",
		"s3://bkt/a#1 %41?/": "s3://bkt/a#1 %41?/", "az://bkt/a?b/": "az://bkt/a?b/", "gs://bkt/a#b/": "gs://bkt/a#b/",
		"file:///a#b?/": "file:///a#b?/",
	} {
		if got := shownTemplate(text).GetUrl(); got != want {
			t.Errorf("%s is shown as %s", text, got)
		}
	}
}

// A group that has fired shows its task.
func TestCompletionGroupHasTheDocumentedShape(t *testing.T) {
	fired := actors.Task{State: task.State{
		ID: "task1", Phase: task.PhasePending, Attempts: 2, Spec: task.Spec{Kind: task.Webhook, URL: "https://hook.example/in?CANARY", Secret: "whsec_CANARY"},
	}}
	got := ToCompletion(actors.Completion{
		State: completion.State{Spec: completion.Spec{ID: "c1", Task: &fired.State.Spec}, Phase: completion.PhaseTriggered},
		Total: 3, Completed: 1, Failed: 1, Canceled: 1, WaitingOn: []string{"t1"}, Task: &fired,
	})
	const documented = `{"id":"","enabled":true,"status":"","members":{"total":0,"completed":0,"failed":0,"canceled":0,
		"waitingOn":["id"]},"task":{"id":"","status":"PENDING","attempts":1}}`
	var want, shown any
	if err := json.Unmarshal([]byte(documented), &want); err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(transferJSON(t, got), &shown); err != nil {
		t.Fatal(err)
	}
	sameShape(t, "completion group", want, shown)
}
