package api

import (
	"net/http"
	"strings"
	"testing"

	"godwit/actors/record"
	"godwit/transfer/errcode"
)

// read sends a request as curl would.
func (a *testAPI) read(t *testing.T, path string, headers ...string) (*http.Response, string) {
	t.Helper()
	resp, body, err := a.get(t, a.Client(), http.MethodGet, path, headers...)
	if err != nil {
		t.Fatal(err)
	}
	return resp, string(body)
}

// TestGet checks that GET routes return the same responses and errors as the POST methods.
func TestGet(t *testing.T) {
	a := startAPI(t, nil)
	_, want := a.post(t, "CreateTransfer", `{"transfer":{"id":"t1","source":{"url":"https://example.com/f"},"destination":{"url":"file:///srv/f"}}}`)
	if resp, body := a.read(t, "/v1/transfers/t1"); resp.StatusCode != http.StatusOK || body != want {
		t.Errorf("%d %s, want %s", resp.StatusCode, body, want)
	}
	for path, want := range map[string]struct {
		status int
		text   string
	}{
		"/v1/transfers?status=queued&pageSize=1": {200, `{"transfers":[{"id":"t1"`},
		"/v1/summary":                            {200, `"needsAttention":3`},
		"/v1/nodes":                              {200, `{"nodes":[`},
		"/v1/nodes/n9":                           {404, string(errcode.NodeNotFound)},
		"/v1/transfers/none":                     {404, string(errcode.NotFound)},
		"/v1/transfers/..%2f":                    {400, string(errcode.ID)},
		"/v1/transfers?pageSize=x":               {400, string(errcode.PageSize)},
		"/v1/transfers?pageSize=x&watch":         {400, string(errcode.PageSize)},
		"/v1/nodes?watch":                        {400, "can be watched"},
		"/v1/transfer":                           {404, "/v1/transfers"},
		"/else":                                  {404, "/openapi.yaml"},
	} {
		resp, body := a.read(t, path)
		if resp.StatusCode != want.status || !strings.Contains(body, want.text) || resp.Header.Get("Content-Type") != "application/json" {
			t.Errorf("GET %s = %d %s as %q, want %d and %q in application/json",
				path, resp.StatusCode, body, resp.Header.Get("Content-Type"), want.status, want.text)
		}
	}
}

// TestGetWatches follows a transfer to its end, as lines and as events.
func TestGetWatches(t *testing.T) {
	a := startAPI(t, nil)
	a.post(t, "CreateTransfer", `{"transfer":{"id":"t1","source":{"url":"https://example.com/f"},"destination":{"url":"file:///srv/f"}}}`)
	a.post(t, "CancelTransfer", `{"id":"t1"}`)
	view, err := a.engine.Get(t.Context(), "t1")
	if err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct{ path, accept, media, begin, end string }{
		{"/v1/transfers/t1?watch", "*/*", "application/x-ndjson", `{"transfer":{"id":"t1"`, "}\n"},
		{"/v1/transfers/t1", "text/event-stream", "text/event-stream", `data: {"transfer":{"id":"t1"`, "}\n\nevent: end\ndata: {}\n\n"},
	} {
		a.engine.changes = make(chan *record.View, 1)
		a.engine.changes <- view
		close(a.engine.changes)
		resp, body := a.read(t, test.path, "Accept", test.accept)
		if resp.Header.Get("Content-Type") != test.media || !strings.HasPrefix(body, test.begin) || !strings.HasSuffix(body, test.end) {
			t.Errorf("GET %s = %v %q, want %s that begins with %q and ends in %q",
				test.path, resp.Header, body, test.media, test.begin, test.end)
		}
	}
}

// TestGetWatchesManyChanges lets the race detector see a watch that prepares a change while the last one is written.
func TestGetWatchesManyChanges(t *testing.T) {
	const changes = 100
	a := startAPI(t, nil)
	a.post(t, "CreateTransfer", `{"transfer":{"id":"t1","source":{"url":"https://example.com/f"},"destination":{"url":"file:///srv/f"}}}`)
	view, err := a.engine.Get(t.Context(), "t1")
	if err != nil {
		t.Fatal(err)
	}
	a.engine.changes = make(chan *record.View, changes)
	for range changes {
		a.engine.changes <- view
	}
	close(a.engine.changes)
	if _, body := a.read(t, "/v1/transfers/t1?watch"); strings.Count(body, "\n") != changes {
		t.Errorf("got %d lines, want %d", strings.Count(body, "\n"), changes)
	}
}
