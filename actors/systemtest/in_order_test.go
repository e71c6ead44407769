package systemtest

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"godwit/actors"
	"godwit/storage/backend"
	"godwit/storage/backend/account"
	"godwit/storage/backend/gcs"
	"godwit/storage/backend/gcs/gcstest"
	"godwit/transfer"
	"godwit/transfer/place"
)

// TestPartsInOrder interrupts the first, a middle and the last request of an upload to a store that accepts parts only in order.
func TestPartsInOrder(t *testing.T) {
	t.Parallel()
	const part = 256 << 10
	const size = 4*part + 100
	for _, fault := range []string{"crash before", "crash after", "expiry"} {
		for _, request := range []int64{1, 3, 5} {
			t.Run(fmt.Sprint(fault, " ", request), func(t *testing.T) {
				t.Parallel()
				w := newWorld(t, "gs", size)
				fake := gcstest.New(testBucket)
				var requests, sent atomic.Int64
				reached := make(chan struct{})
				server := httptest.NewServer(http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
					if r.Method == http.MethodPut {
						sent.Add(r.ContentLength)
					}
					if r.Method != http.MethodPut || requests.Add(1) != request {
						fake.ServeHTTP(rw, r)
						return
					}
					switch fault {
					case "crash after":
						fake.ServeHTTP(httptest.NewRecorder(), r)
					case "expiry":
						fake.ExpireUploads()
					}
					io.Copy(io.Discard, r.Body)
					close(reached)
					<-r.Context().Done()
				}))
				t.Cleanup(server.Close)
				start := func() *actors.System {
					driver := gcs.Provider.DriverWith(account.Settings{Endpoint: server.URL, Anonymous: true}, backend.NewBufferPool(8<<20))
					store, _ := driver(backend.Location{}, backend.Guard{})
					w.objects = store.(backend.PartWriter)
					sys := w.node(nil)
					t.Cleanup(sys.Abandon)
					return sys
				}
				spec := w.spec("a")
				spec.Destination = place.EndAt("gs://" + testBucket + "/a")
				spec.PartSize = part + 1000
				spec.Connections = 4
				first := start()
				if _, _, err := first.Create(t.Context(), w.normalized(spec), true); err != nil {
					t.Fatal(err)
				}
				<-reached
				first.Abandon()

				if end := w.await(start(), "a").State; end.Phase != transfer.PhaseCompleted {
					t.Fatalf("after the restart the transfer is %s with error %v, want COMPLETED", end.Phase, end.Err)
				}
				o, _ := fake.Get(testBucket, "a")
				if err := w.origin.Content().Verify(bytes.NewReader(o.Data)); err != nil || fake.Uploads() > 0 {
					t.Errorf("%d uploads remain: %v", fake.Uploads(), err)
				}
				if fault != "expiry" && sent.Load() > size+2*part {
					t.Errorf("%d of %d bytes were sent", sent.Load(), size)
				}
			})
		}
	}
}
