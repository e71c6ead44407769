package s3_test

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"testing"

	"godwit/storage"
	"godwit/storage/backend/s3"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/storagetest"
	"godwit/transfer/errcode"
)

// A reader gets exactly the rest of the object, or an error before its last byte.
func TestOpenReturnsTheRestOrFails(t *testing.T) {
	const object = "0123456789"
	for name, tc := range map[string]struct {
		offset             int
		body, contentRange string
		chunked, fails     bool
	}{
		"range ignored":          {offset: 4, body: object},
		"range ignored, chunked": {offset: 4, body: object, chunked: true},
		"chunked":                {body: object, chunked: true},
		"chunked and short":      {body: object[:7], chunked: true, fails: true},
		"chunked and long":       {body: object + "x", chunked: true, fails: true},
		"first part only":        {body: object[:5], contentRange: "bytes 0-4/10", fails: true},
		"shorter range":          {offset: 4, body: object[4:6], contentRange: "bytes 4-5/10", fails: true},
		"range in name only":     {offset: 4, body: object, contentRange: "bytes 4-9/10", fails: true},
	} {
		t.Run(name, func(t *testing.T) {
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				w.Header().Set("Last-Modified", "Wed, 01 Jan 2020 00:00:00 GMT")
				w.Header().Set("ETag", `"1"`)
				switch {
				case r.Method == http.MethodHead:
					w.Header().Set("Content-Length", strconv.Itoa(len(object)))
					return
				case tc.chunked:
					w.(http.Flusher).Flush()
				case tc.contentRange != "":
					w.Header().Set("Content-Range", tc.contentRange)
					w.WriteHeader(http.StatusPartialContent)
				}
				fmt.Fprint(w, tc.body)
			}))
			defer server.Close()
			body, info, err := storagetest.Open(t.Context(), openObjects(t, s3.Config{Endpoint: server.URL}), "bucket/k", int64(tc.offset))
			if err != nil || info.Size != int64(len(object)) {
				t.Fatalf("size %d, %v", info.Size, err)
			}
			defer body.Close()
			got, err := io.ReadAll(body)
			if tc.fails {
				if !errors.Is(err, &errcode.Error{Code: errcode.StoreUnavailable}) {
					t.Errorf("got %v, want store.unavailable", err)
				}
				if len(got) >= len(object)-tc.offset {
					t.Errorf("got %q, which looks complete", got)
				}
			} else if err != nil || string(got) != object[tc.offset:] {
				t.Errorf("got %q, %v", got, err)
			}
		})
	}
}

func TestIgnoredConditionCostsNoObject(t *testing.T) {
	for _, way := range []string{"multipart", "no parts", "single"} {
		t.Run(way, func(t *testing.T) {
			f := s3test.NewFake(t)
			f.Ignore("If-None-Match")
			store := openObjects(t, s3.Config{Endpoint: f.Endpoint})
			contents := []string{"late"}
			if way == "no parts" {
				contents = nil
			}
			up, parts, opts := putParts(t, store, "bucket/k", "late", contents...)
			publish(t, store, "bucket/k")
			var err error
			if way == "single" {
				_, err = store.Put(t.Context(), storagetest.At("bucket/k"), []byte("late"), opts)
			} else {
				_, err = store.Complete(t.Context(), up, parts, opts)
			}
			wantKind(t, err, storage.ErrExists)
			if got := string(f.Objects()["bucket/k"]); got != "hello" {
				t.Errorf("the object is %q", got)
			}
		})
	}
}
