package s3_test

import (
	"path"
	"testing"

	"godwit/internal/speedtest"
	"godwit/storage"
	"godwit/storage/backend/backendtest"
	"godwit/storage/backend/s3"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/state/probe"
	"godwit/storage/storagetest"
)

// TestOtherServers_Long runs the suites of the backend and of the state store.
func TestOtherServers_Long(t *testing.T) {
	speedtest.Long(t)
	for _, server := range []struct {
		name  string
		start func(testing.TB) string
		// flaws has the cases of the state store's suite that the server fails, with the causes.
		flaws map[string]string
	}{
		{"MinIO", s3test.StartMinIO, nil},
		{"SeaweedFS", s3test.StartSeaweedFS, map[string]string{
			"compare_and_swap": "a missing key is reported as another version",
			"delete":           "a missing key is reported as another version",
			"get":              "a folder is served as an object",
			"list_order":       "keys are listed folder by folder",
		}},
	} {
		t.Run(server.name, func(t *testing.T) {
			t.Parallel()
			endpoint := server.start(t)
			t.Run("backend", func(t *testing.T) { backendtest.Run(t, placeAt(t, endpoint)) })
			t.Run("records", func(t *testing.T) { testRecordsAt(t, endpoint, server.flaws) })
		})
	}
}

// testRecordsAt runs the suite of the state store, without the cases in flaws. Some releases of MinIO
// accept If-Match for a missing key. The probe must refuse such a server.
func testRecordsAt(t *testing.T, endpoint string, flaws map[string]string) {
	open := func(t *testing.T) *s3.Records {
		return openRecords(t, s3.Config{Endpoint: endpoint, Bucket: s3test.Bucket, Prefix: newPrefix()})
	}
	_, err := open(t).CompareAndSwap(t.Context(), "missing", []byte("x"), "0123456789abcdef0123456789abcdef")
	if err == nil {
		if probe.RecordsQuick(t.Context(), open(t), "probe").Safe {
			t.Error("the probe accepts a server that swaps a missing key")
		}
		const flaw = "If-Match is accepted for a missing key"
		flaws = map[string]string{"compare_and_swap": flaw, "delete": flaw, "probe": flaw}
	}
	storagetest.Records(t, func(t *testing.T) storage.RecordStore {
		if flaw := flaws[path.Base(t.Name())]; flaw != "" {
			t.Skip(flaw)
		}
		return open(t)
	})
}
