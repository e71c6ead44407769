package statestore

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"godwit/internal/speedtest"
	"godwit/node/config"
	"godwit/storage/backend"
	"godwit/storage/backend/s3"
	"godwit/storage/storagetest"
)

// TestTemporaryErrorsOfS3 checks which S3 responses make a node wait, both for records and for the
// objects that the node accesses with the same credentials.
func TestTemporaryErrorsOfS3(t *testing.T) {
	speedtest.Slow(t)
	for code, tc := range map[string]struct {
		status    int
		temporary bool
	}{
		"ExpiredToken": {400, true}, "SlowDown": {503, true}, "AccessDenied": {403, false}, "NoSuchBucket": {404, false},
	} {
		t.Run(code, func(t *testing.T) {
			t.Parallel()
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				w.WriteHeader(tc.status)
				fmt.Fprintf(w, "<Error><Code>%s</Code></Error>", code)
			}))
			defer server.Close()
			state, err := config.ParseStateStore("s3://bucket/state?region=us-east-1&endpoint=" + server.URL)
			if err != nil {
				t.Fatal(err)
			}
			state.S3.Keys = s3.Keys{ID: "id", Secret: "secret"}
			records, err := state.OpenRecords()
			if err != nil {
				t.Fatal(err)
			}
			if _, err = records.Create(t.Context(), "k", []byte("1")); isTemporary(backend.StoreError(err)) != tc.temporary {
				t.Errorf("record: %v", err)
			}
			objects, err := state.OpenObjects(backend.NewBufferPool(int64(config.MinMemoryBudget)))
			if err != nil {
				t.Fatal(err)
			}
			if _, err = objects.Stat(t.Context(), storagetest.At("bucket/result")); isTemporary(backend.StoreError(err)) != tc.temporary {
				t.Errorf("object: %v", err)
			}
		})
	}
}
