package s3_test

import (
	"encoding/pem"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/storage/backend/s3"
	"godwit/storage/backend/s3/aws"
	"godwit/storage/backend/web"
	"godwit/transfer/errcode"
)

func TestRedirectedDownload(t *testing.T) {
	const object = "0123456789"
	serve := func(text string) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("ETag", `"cdn"`)
			http.ServeContent(w, r, "", time.Time{}, strings.NewReader(text))
		}
	}
	for name, tc := range map[string]struct {
		cdn    http.HandlerFunc
		policy network.Policy
		want   errcode.Code
	}{
		"ranges":       {serve(object), network.ForegroundPolicy(), ""},
		"no ranges":    {func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, object) }, network.ForegroundPolicy(), ""},
		"other size":   {serve("another object"), network.ForegroundPolicy(), errcode.SourceChanged},
		"missing":      {http.NotFound, network.ForegroundPolicy(), errcode.StoreUnavailable},
		"egress rules": {serve(object), network.Policy{}, errcode.Egress},
	} {
		t.Run(name, func(t *testing.T) {
			cdn := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				for header := range r.Header {
					if header == "Authorization" || strings.HasPrefix(header, "X-Amz-") {
						t.Errorf("the CDN received %s", header)
					}
				}
				tc.cdn(w, r)
			}))
			defer cdn.Close()
			gateway := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.Method == http.MethodGet {
					http.Redirect(w, r, cdn.URL+"/object?signature=secret", http.StatusFound)
					return
				}
				w.Header().Set("ETag", `"stored"`)
				http.ServeContent(w, r, "", time.Unix(1e9, 0), strings.NewReader(object))
			}))
			defer gateway.Close()
			routes, err := network.New(network.Config{Policy: tc.policy})
			if err != nil {
				t.Fatal(err)
			}
			defer routes.Close()
			cfg := s3.Config{Pool: backend.NewBufferPool(1 << 20), Endpoint: gateway.URL, Keys: s3.Keys{ID: "id", Secret: "key", Session: "token"}}
			bundle := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cdn.Certificate().Raw})
			if cfg, err = cfg.WithSettings(aws.Settings{CABundle: bundle}, nil); err != nil {
				t.Fatal(err)
			}
			store, err := s3.New(cfg)
			if err != nil {
				t.Fatal(err)
			}
			at := backend.At("s3://bucket/key")
			bound, err := s3.Driver(s3.DriverConfig{Store: store, Web: web.New(routes)})(at, backend.Guard{})
			if err != nil {
				t.Fatal(err)
			}
			req := at.Request()
			req.Offset = 3
			req.Length = 4
			r, err := bound.Open(t.Context(), req)
			if tc.want != "" {
				if !errcode.Has(err, tc.want) || strings.Contains(err.Error(), "secret") {
					t.Errorf("got %v, want %s", err, tc.want)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			defer r.Body.Close()
			if got, err := io.ReadAll(r.Body); err != nil || string(got) != "3456" || r.Validator.ETag != `"stored"` {
				t.Errorf("got %q of version %s, %v", got, r.Validator.ETag, err)
			}
		})
	}
}
