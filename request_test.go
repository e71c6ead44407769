package godwit

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	pb "godwit/protos/godwit/v1"
	"godwit/transfer/request"
)

func TestTransfersUseLongRetry(t *testing.T) {
	m := New(nil)
	got, err := m.message(Request{Path: "/a"})
	if err != nil || got.GetRetryFor().AsDuration() != request.BackgroundRetryFor {
		t.Errorf("a transfer is retried for %v, with the error %v", got.GetRetryFor(), err)
	}
	once := func(t *pb.Transfer) { t.Retries = new(int32(0)) }
	got, err = m.message(Request{Path: "/a", Edit: once})
	if err != nil || got.GetRetryFor() != nil {
		t.Errorf("a transfer with a number of retries is retried for %v, with the error %v", got.GetRetryFor(), err)
	}
}

func TestOnlyAnEmptyPutOfADownloadIsRefused(t *testing.T) {
	for name, tc := range map[string]struct {
		request Request
		refused bool
	}{
		"PUT":        {Request{Method: "PUT"}, true},
		"lower case": {Request{Method: "put", Overwrite: true}, true},
		"by Edit":    {Request{Edit: func(t *pb.Transfer) { t.Method = "PUT" }}, true},

		"upload":      {Request{Method: "PUT", Upload: true}, false},
		"form":        {Request{Method: "PUT", Form: []Part{{Name: "a"}}}, false},
		"POST":        {Request{Method: "POST"}, false},
		"body":        {Request{Method: "PUT", Edit: func(t *pb.Transfer) { t.Body = []byte("a") }}, false},
		"stored body": {Request{Method: "PUT", Edit: func(t *pb.Transfer) { t.BodySource = &pb.Endpoint{Url: "file:///b"} }}, false},
	} {
		tc.request.URL = "http://127.0.0.1:1/a"
		tc.request.Path = "/a"
		_, err := New(nil).message(tc.request)
		if (err != nil) != tc.refused || (tc.refused && !strings.Contains(err.Error(), "set Upload")) {
			t.Errorf("%s: got the error %v, want a refusal: %t", name, err, tc.refused)
		}
	}
}

func TestPathsMeanWhatTheSystemOpens(t *testing.T) {
	top, err := filepath.EvalSymlinks(t.TempDir())
	if err := errors.Join(err, os.MkdirAll(top+"/releases/5", 0o700), os.Symlink("releases/5", top+"/current")); err != nil {
		t.Fatal(err)
	}
	t.Chdir(top + "/current")
	m := &Manager{relay: &relay{}}
	for path, want := range map[string]string{
		"a":                   "/current/a",
		"new/":                "/current/new/",
		".":                   "/current/",
		"new/../a":            "/current/a",
		"../a":                "/releases/a",
		"..":                  "/releases/",
		top + "/current/../a": "/releases/a",
		top + "/current/":     "/current/",
	} {
		if got, err := m.endpoint(path); err != nil || pathOf(got) != top+want {
			t.Errorf("%s means %s, with the error %v; want %s", path, pathOf(got), err, top+want)
		}
	}
	if r, err := newRelay("../state", &Options{Program: "/bin/sh"}); err != nil || r.dataDir != top+"/releases/state" {
		t.Errorf("the folder ../state gives %+v, with the error %v", r, err)
	}
}

func TestRequestCanBeStoredAsJSON(t *testing.T) {
	if _, err := json.Marshal(Request{Path: "a"}); err != nil {
		t.Error(err)
	}
}
