package s3_test

import (
	"net/http"
	"net/http/httptest"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/storage/backend/s3"
	"godwit/storage/storagetest"
)

func TestRetryAfterIsLeftToTheCaller(t *testing.T) {
	speedtest.Slow(t)
	for _, status := range []int{http.StatusTooManyRequests, http.StatusServiceUnavailable} {
		t.Run(strconv.Itoa(status), func(t *testing.T) {
			var requests atomic.Int32
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				requests.Add(1)
				w.Header().Set("Retry-After", "200")
				w.WriteHeader(status)
				_, _ = w.Write([]byte("<Error><Code>SlowDown</Code></Error>"))
			}))
			defer server.Close()
			check := func(op string, err error, wantStatus int, wantWait time.Duration) {
				t.Helper()
				if err == nil {
					t.Fatalf("%s succeeded", op)
				}
				e := backend.AsError(err)
				sent := requests.Swap(0)
				if sent != 1 || !e.Code.Retryable() || e.Status != wantStatus || e.RetryAfter != wantWait {
					t.Errorf("%s: %d requests, status %d, wait %v: %v", op, sent, e.Status, e.RetryAfter, e)
				}
			}
			const wait = 200 * time.Second
			cfg := s3.Config{Endpoint: server.URL, Bucket: "records"}
			store := openObjects(t, cfg)
			at := storagetest.At("bucket/k")

			_, _, err := storagetest.Open(t.Context(), store, "bucket/k", 0)
			check("open", err, status, wait)
			_, err = store.Put(t.Context(), at, []byte{}, backend.CompleteOptions{Token: "t", Replace: true})
			check("put", err, status, wait)
			var listErr error
			for _, err := range store.List(t.Context(), at, backend.ListOptions{}) {
				listErr = err
			}
			check("list", listErr, status, wait)
			_, err = openRecords(t, cfg).Get(t.Context(), "k")
			check("get a record", err, 0, 0)
		})
	}
}
