package network

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"godwit/transfer/place"
)

func TestOnlyReadsMakeCachesAskTheServer(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Seen", strings.Join(r.Header["Cache-Control"], ","))
	}))
	defer server.Close()
	for _, tc := range []struct {
		method string
		given  []place.Header
		want   string
	}{
		{method: http.MethodGet, want: "max-age=0"},
		{method: http.MethodHead, want: "max-age=0"},
		{method: http.MethodGet, given: []place.Header{{Name: "Cache-Control", Value: "max-stale"}}, want: "max-stale"},
		{method: http.MethodGet, given: []place.Header{{Name: "Cache-Control"}}},
		{method: http.MethodPut},
		{method: http.MethodPost},
	} {
		r, err := http.NewRequestWithContext(t.Context(), tc.method, server.URL, http.NoBody)
		if err != nil {
			t.Fatal(err)
		}
		SetUserHeaders(r.Header, tc.given, false)
		response, err := RoundTrip(nil, server.Client().Transport, r)
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
		if got := response.Header.Get("Seen"); got != tc.want {
			t.Errorf("%s with the headers %v has Cache-Control %q, want %q", tc.method, tc.given, got, tc.want)
		}
	}
}
