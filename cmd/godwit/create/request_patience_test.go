package create

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"connectrpc.com/connect"

	"godwit/client"
	"godwit/cmd/godwit/session"
	pb "godwit/protos/godwit/v1"
)

// nodeWithout returns a session with a node that refuses every request, and does not know a field.
func nodeWithout(t *testing.T, field string) *session.Session {
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		why := &pb.Error{Code: "url.invalid", Message: "the source is missing"}
		if body, _ := io.ReadAll(r.Body); bytes.Contains(body, []byte(field)) {
			why = &pb.Error{Code: "request.json", Field: field, Message: "unknown field"}
		}
		refusal := connect.NewError(connect.CodeInvalidArgument, errors.New(why.GetMessage()))
		detail, _ := connect.NewErrorDetail(why)
		refusal.AddDetail(detail)
		_ = connect.NewErrorWriter().Write(w, r, refusal)
	}))
	t.Cleanup(node.Close)
	c, err := client.New(client.Config{Servers: []string{node.URL}})
	if err != nil {
		t.Fatal(err)
	}
	return &session.Session{Client: c}
}

func TestEarlierNodeGetsOnlyThePatienceThatTheUserHasAskedFor(t *testing.T) {
	for _, test := range []struct {
		unknown, flags string
		sent, warns    bool
	}{
		{"retryFor", "--detach", false, true},
		{"retryFor", "--detach --retry-for 0", false, false},
		{"retryFor", "--detach --retry-for 1h", true, false},
		{"zzProbe", "--detach", true, false},
		{"zzProbe", "--detach --retry-for 0", true, false},
	} {
		c := parse(t, cpCmd, strings.Fields(test.flags)...)
		var warnings strings.Builder
		c.App.Stderr = &warnings
		want := &pb.Transfer{RetryFor: c.patience()}
		c.fitPatience(t.Context(), nodeWithout(t, test.unknown), want)
		if sent := want.GetRetryFor() != nil; sent != test.sent || (warnings.Len() > 0) != test.warns {
			t.Errorf("%+v: the patience is %v, with the warning %q", test, want.GetRetryFor(), warnings.String())
		}
	}
}
