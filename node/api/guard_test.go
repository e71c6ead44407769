package api

import (
	"net/http"
	"strings"
	"testing"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"

	"godwit/node/api/auth"
	"godwit/node/api/ui"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

func TestBrowsersOfOthersAreRefused(t *testing.T) {
	a := startAPI(t, nil)
	for name, row := range map[string]struct {
		header []string
		code   errcode.Code
	}{
		"rebound name":       {[]string{"Host", "evil.example"}, errcode.Host},
		"rebound with port":  {[]string{"Host", "evil.example:7480"}, errcode.Host},
		"name like ours":     {[]string{"Host", "localhost.evil.example"}, errcode.Host},
		"other address":      {[]string{"Host", "10.0.0.1"}, errcode.Host},
		"foreign origin":     {[]string{"Origin", "https://evil.example"}, errcode.Origin},
		"null origin":        {[]string{"Origin", "null"}, errcode.Origin},
		"cross site":         {[]string{"Sec-Fetch-Site", "cross-site"}, errcode.Origin},
		"same site, no good": {[]string{"Sec-Fetch-Site", "same-site"}, errcode.Origin},
	} {
		status, body := a.post(t, "ListTransfers", `{}`, row.header...)
		if status != http.StatusForbidden || !strings.Contains(body, string(row.code)) {
			t.Errorf("%s: ListTransfers = %d %s, want 403 and %s", name, status, body, row.code)
		}
	}
	for _, host := range []string{"localhost", "LOCALHOST:7480", "127.0.0.1:1", "[::1]:7480", "127.8.8.8"} {
		if status, body := a.post(t, "ListTransfers", `{}`, "Host", host); status != http.StatusOK {
			t.Errorf("host %s: %d %s", host, status, body)
		}
	}
}

func TestCallsBeforeTheStartAreRefused(t *testing.T) {
	starting := errcode.Errorf(errcode.ShuttingDown, "the node is starting")
	a := startAPI(t, func(c *Config) { c.Started = func() error { return starting } })
	if status, body := a.post(t, "ListTransfers", `{}`); status != http.StatusServiceUnavailable || !strings.Contains(body, string(starting.Code)) {
		t.Errorf("ListTransfers before the start = %d %s, want 503 and %s", status, body, starting.Code)
	}
}

func TestNoCORS(t *testing.T) {
	a := startAPI(t, nil)
	req, _ := http.NewRequestWithContext(t.Context(), http.MethodOptions, a.URL+"/godwit.v1.TransferService/ListTransfers", nil)
	req.Header.Set("Origin", "https://evil.example")
	req.Header.Set("Access-Control-Request-Method", "POST")
	resp, err := a.Client().Do(req)
	if err != nil {
		t.Fatal(err)
	}
	_ = resp.Body.Close()
	for name := range resp.Header {
		if strings.HasPrefix(name, "Access-Control-") {
			t.Errorf("%s is sent", name)
		}
	}
}

const testToken = "0123456789abcdef-token"

func withTokens(t *testing.T) func(*Config) {
	return func(c *Config) {
		tokens, err := auth.NewFileTokens([]byte("\ufeff# rotation\r\nthe-old-token-0123456\r\n" + testToken + "\r\n"))
		if err != nil {
			t.Fatal(err)
		}
		c.Tokens = tokens
		c.LoopbackHosts = false
		c.Metrics = http.HandlerFunc(serveLive)
		c.Page = ui.Handler()
	}
}

func TestTokens(t *testing.T) {
	a := startAPI(t, withTokens(t))
	for name, value := range map[string]string{
		"none": "", "no scheme": testToken, "basic": "Basic " + testToken, "wrong": "Bearer x" + testToken,
		"prefix": "Bearer " + testToken[:20], "empty": "Bearer ", "comment": "Bearer # rotation",
		"unsigned JWT": "Bearer eyJhbGciOiJub25lIn0.e30.",
	} {
		status, body := a.post(t, "ListTransfers", `{}`, "Authorization", value)
		if status != http.StatusUnauthorized || !strings.Contains(body, string(errcode.Auth)) {
			t.Errorf("token %q: ListTransfers = %d %s, want 401 and %s", name, status, body, errcode.Auth)
		}
	}
	for _, token := range []string{testToken, "the-old-token-0123456"} {
		if status, body := a.post(t, "ListTransfers", `{}`, "Authorization", "bearer "+token); status != http.StatusOK {
			t.Errorf("a good token: %d %s", status, body)
		}
	}
	if status, body := a.post(t, "ListTransfers?access_token="+testToken, `{}`); status != http.StatusBadRequest {
		t.Errorf("token in the URL: %d %s", status, body)
	}
	for path, want := range map[string]int{"/livez": 200, "/readyz": 200, "/metrics": 401, "/openapi.yaml": 401, "/ui/": 200, "/": 401, "/x": 401} {
		resp, err := a.Client().Get(a.URL + path)
		if err != nil {
			t.Fatal(err)
		}
		_ = resp.Body.Close()
		if resp.StatusCode != want {
			t.Errorf("%s: %d, want %d", path, resp.StatusCode, want)
		}
	}
}

func TestTokenFailuresInGRPC(t *testing.T) {
	a := startAPI(t, withTokens(t))
	_, err := a.connect(connecthttp.WithGRPC()).ListTransfers(t.Context(), &pb.ListTransfersRequest{})
	if connect.CodeOf(err) != connect.CodeUnauthenticated {
		t.Fatalf("ListTransfers over gRPC without a token: %v, want unauthenticated", err)
	}
}

func TestReadiness(t *testing.T) {
	reason := errcode.Errorf(errcode.ShuttingDown, "the node is stopping")
	a := startAPI(t, func(c *Config) { c.Ready = func() error { return reason } })
	resp, err := a.Client().Get(a.URL + "/readyz")
	if err != nil {
		t.Fatal(err)
	}
	_ = resp.Body.Close()
	if resp.StatusCode != http.StatusServiceUnavailable {
		t.Fatalf("status %d", resp.StatusCode)
	}
}
