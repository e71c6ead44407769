package api

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

// TestCallsAreTimed checks that calls that reach a method are counted by method name and code.
func TestCallsAreTimed(t *testing.T) {
	var told []string
	handler := New(Config{Called: func(method, code string, took time.Duration) {
		if took < 0 {
			t.Errorf("%s took %v", method, took)
		}
		told = append(told, method+" "+code)
	}, Started: func() error { return nil }})
	for _, call := range [][2]string{{"GetTransfer", `{"id":"?"}`}, {"GetTransfer", `{"unknown":1}`}, {"NoMethod", `{}`}} {
		req := httptest.NewRequest(http.MethodPost, "/godwit.v1.TransferService/"+call[0], strings.NewReader(call[1]))
		req.Header.Set("Content-Type", "application/json")
		handler.ServeHTTP(httptest.NewRecorder(), req)
	}
	if want := []string{"GetTransfer invalid_argument"}; !slices.Equal(told, want) {
		t.Errorf("%q, want %q", told, want)
	}
}

func TestRefusedOptionStopsTheCall(t *testing.T) {
	a := startAPI(t, func(cfg *Config) {
		cfg.CheckOptions = func(request proto.Message) error {
			if request.(*pb.GetTransferRequest).GetId() == "new" {
				return errcode.Errorf(errcode.NodeOutdated, "a node lacks the option")
			}
			return nil
		}
	})
	for id, want := range map[string]errcode.Code{"new": errcode.NodeOutdated, "old": errcode.NotFound} {
		if _, body := a.post(t, "GetTransfer", `{"id":"`+id+`"}`); !strings.Contains(body, string(want)) {
			t.Errorf("%s: the response is %s, want the code %s", id, body, want)
		}
	}
}
