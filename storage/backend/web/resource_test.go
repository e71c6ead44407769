package web

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// Every file of the server has the same entity tag and size. Its content is its request URI.
func TestVersionHoldsForOneResource(t *testing.T) {
	for _, tc := range []struct {
		name, first, second string
		// want is the URI that delivers the second range, "" if the range is refused.
		want string
	}{
		{"another file", "/disk-1.img", "/disk-2.img", ""},
		{"another file by its query", "/get?id=1", "/get?id=2", ""},
		{"a redirect where there was none", "", "/disk-2.img", ""},
		{"a new signature", "/a.img?sig=1&id=7", "/a.img?id=7&sig=2", "/a.img?id=7&sig=2"},
		{"another mirror", "/m1/a.img", "/m2/a.img", "/m1/a.img"},
		{"another mirror, and the first one refuses", "/signed/a.img?sig=1", "/m2/a.img", ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			var target atomic.Value
			target.Store(tc.first)
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				switch to := target.Load().(string); {
				case r.URL.Path == "/latest" && to != "":
					http.Redirect(w, r, to, http.StatusFound)
				case strings.HasPrefix(r.URL.Path, "/signed/") && r.URL.RawQuery == "":
					w.WriteHeader(http.StatusForbidden)
				default:
					w.Header().Set("ETag", `"1-64"`)
					http.ServeContent(w, r, "", time.Unix(1, 0), strings.NewReader(strings.Repeat(" ", 64-len(r.RequestURI))+r.RequestURI))
				}
			}))
			defer server.Close()
			routes, err := network.New(network.Config{Policy: network.ForegroundPolicy()})
			if err != nil {
				t.Fatal(err)
			}
			defer routes.Close()

			req := backend.Request{URL: server.URL + "/latest", Length: content.UnknownSize, Size: content.UnknownSize}
			first, err := New(routes).Open(t.Context(), req)
			if err != nil {
				t.Fatal(err)
			}
			first.Body.Close()
			target.Store(tc.second)
			req.Offset = 8
			req.Size = first.Size
			req.Validator = first.Validator
			second, err := New(routes).Open(t.Context(), req)
			if tc.want == "" {
				if !errors.Is(err, &errcode.Error{Code: errcode.OtherCopy}) {
					t.Fatalf("the second range gives %v", err)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			defer second.Body.Close()
			if got, _ := io.ReadAll(second.Body); strings.TrimSpace(string(got)) != tc.want || !second.Validator.Same(first.Validator) {
				t.Errorf("the second range is from %q, with %+v", got, second.Validator)
			}
		})
	}
}
