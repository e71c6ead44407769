package s3

import (
	"net/http"
	"testing"
)

func TestProxyIsForAWS(t *testing.T) {
	for _, name := range []string{"HTTP_PROXY", "http_proxy", "https_proxy", "NO_PROXY", "no_proxy"} {
		t.Setenv(name, "")
	}
	t.Setenv("HOME", t.TempDir())
	t.Setenv("AWS_PROFILE", "")
	t.Setenv("HTTPS_PROXY", "http://proxy.test")
	for endpoint, want := range map[string]bool{DefaultEndpoint: true, "https://minio.test": false} {
		req, err := http.NewRequest(http.MethodGet, endpoint, nil)
		if err != nil {
			t.Fatal(err)
		}
		cfg, err := Config{Endpoint: endpoint}.WithEnvironment()
		if err != nil {
			t.Fatal(err)
		}
		got := false
		if proxy := newTransport(cfg).Proxy; proxy != nil {
			u, err := proxy(req)
			got = err == nil && u != nil
		}
		if got != want {
			t.Errorf("%s: by way of the proxy: %v", endpoint, got)
		}
	}
}
