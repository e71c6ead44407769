package syncactor_test

import (
	"net/http"
	"testing"
	"time"

	"godwit/actors/systemtest"
	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/storage/backend/s3/s3test"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/syncs"
)

func TestFullDestinationEndsTheRunAfterTheRetries(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	for _, size := range []int{10, syncs.LargeFile + 1} {
		systemtest.InBubble(t, 1, func(b *systemtest.Bubble) {
			f := newBatchFixture(b, 0)
			f.write(f.from, "f", 1, size)
			bucket := bucketPlace{b.T, s3test.NewServer(), "bucket-to/", &sourceFaults{}}
			bucket.fake.SetFaults(func(c s3test.Call) s3test.Fault {
				if c.Op == "PutObject" || c.Op == "CreateMultipartUpload" {
					return s3test.Fault{Status: http.StatusInsufficientStorage, Code: "XMinioStorageFull"}
				}
				return s3test.Fault{}
			})
			l := &life{}
			l.steps.Store(1 << 60)
			store := bucket.backend(l)
			f.backends.Register(func(backend.Location, backend.Guard) (backend.Backend, error) { return store, nil }, "s3")
			template := request.Spec{Source: f.settings.Template.Source, Destination: place.EndAt(bucket.url()), Retries: 5}
			spec, invalid := syncs.Normalize(syncs.Spec{Name: "s", Template: template})
			if invalid != nil {
				b.Fatalf("Normalize of the sync to the bucket: %v", invalid)
			}
			f.settings = spec
			sys := b.Node()
			f.mustSync(f.startSync(sys))
			systemtest.Settle(time.Second)
			if run := f.mustSync(sys.Syncs().Get(b.Context(), "s")).Last(); !syncs.IsRetryReason(run.Reason) {
				b.Errorf("%d bytes: the run is %s: %q", size, run.Status, run.Reason)
			}
			if run := f.awaitRun(sys, syncs.StatusFailed); run.Err.Code != errcode.StoreFull {
				b.Errorf("%d bytes: the run has failed with %v", size, run.Err)
			}
			bucket.fake.SetFaults(nil)
			f.runSync(sys, syncs.StatusSucceeded)
		})
	}
}
