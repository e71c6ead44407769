package audit

import (
	"bytes"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

func change(l *Log, id string) {
	l.Handler(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		From(r.Context()).SetAction("Test", Change)
		From(r.Context()).AddTarget(id)
	})).ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, "/", nil))
}

func TestRotationAndFailure(t *testing.T) {
	path := filepath.Join(t.TempDir(), "audit")
	var logged bytes.Buffer
	l, err := Open(path, "n1", slog.New(slog.NewTextHandler(&logged, nil)))
	if err != nil {
		t.Fatal(err)
	}
	change(l, "first\nline"+strings.Repeat("x", 100*maxText))
	if err := os.Rename(path, path+".1"); err != nil {
		t.Fatal(err)
	}
	if err := l.Reopen(); err != nil {
		t.Fatal(err)
	}
	change(l, "second")
	for file, want := range map[string]string{path + ".1": "first", path: "second"} {
		if content, err := os.ReadFile(file); !bytes.Contains(content, []byte(want)) || bytes.Count(content, []byte("\n")) != 1 || len(content) > 2*maxText {
			t.Errorf("%s has %q, %v", file, content, err)
		}
	}
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	change(l, "lost")
	change(l, "lost")
	if strings.Count(logged.String(), "level=ERROR") != 1 {
		t.Errorf("lost lines must be reported once:\n%s", &logged)
	}
}

func TestAReadThatIsCutOffRemainsARead(t *testing.T) {
	for kind, want := range map[Kind]Kind{Read: Read, "": Refusal} {
		e := &Event{}
		e.SetAction("Test", kind)
		e.Fail(errcode.Errorf(errcode.AuthExpired, "revoked"))
		if got := e.finish(); got.Kind != want || got.Result != "auth.expired" {
			t.Errorf("%q became %+v", kind, got)
		}
	}
}

func TestSyncsAndWarmSetsAreLoggedWithTheirPlaces(t *testing.T) {
	places := &pb.Transfer{Source: &pb.Endpoint{Url: "https://bob:secret@files.test/a/?key=secret"}, Destination: &pb.Endpoint{Url: "file:///srv/a/"}}
	for _, request := range []proto.Message{
		&pb.CreateSyncRequest{Sync: &pb.Sync{Template: places}},
		&pb.CreateWarmSetRequest{WarmSet: &pb.WarmSet{Download: places}},
	} {
		e := &Event{}
		e.Describe(request)
		got := e.finish().Details
		if !strings.Contains(got["source"], "files.test/a/") || strings.Contains(got["source"], "secret") || got["destination"] != "file:///srv/a/" {
			t.Errorf("%T has the details %q", request, got)
		}
	}
}
