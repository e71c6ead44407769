package web

import (
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"godwit/internal/network"
	"godwit/storage/backend"
)

func TestServerThatRefusesOpenRanges(t *testing.T) {
	const text = "0123456789"
	sum := fmt.Sprintf("%x", sha256.Sum256([]byte(text)))
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch wanted := r.Header.Get("Range"); {
		case r.URL.Path == "/linked":
			w.Header().Set("X-Linked-ETag", `"`+sum+`"`)
			http.Redirect(w, r, "/stable", http.StatusFound)
			return
		case wanted == "" || strings.HasSuffix(wanted, "-"):
			w.WriteHeader(http.StatusBadRequest)
			return
		case r.URL.Path == "/stable":
			w.Header().Set("ETag", `"one"`)
		case r.URL.Path == "/changing":
			w.Header().Set("ETag", `"`+wanted+`"`)
		}
		http.ServeContent(w, r, "", time.Time{}, strings.NewReader(text))
	}))
	defer server.Close()
	routes, err := network.New(network.Config{Policy: network.ForegroundPolicy()})
	if err != nil {
		t.Fatal(err)
	}
	c := New(routes)
	defer c.Close()
	c.rangeLength = 4
	for path, want := range map[string]string{"/stable": text[1:], "/linked": text[1:] + sum, "/changing": "1234!", "/unlabeled": "!"} {
		req := backend.At(server.URL + path).Request()
		req.Offset = 1
		var got []byte
		r, err := c.Open(t.Context(), req)
		if err == nil {
			got, err = io.ReadAll(r.Body)
			got = append(got, r.Checksum.Digits...)
			_ = r.Body.Close()
		}
		if err != nil {
			got = append(got, '!')
		}
		if string(got) != want {
			t.Errorf("%s: got %q, %v, want %q", path, got, err, want)
		}
	}
}
