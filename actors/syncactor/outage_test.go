package syncactor_test

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors/systemtest"
	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/storage/backend/s3/s3test"
	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

func TestFullDestinationEndsTheRunAfterTheRetries(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	for _, size := range []int{10, plan.LargeFile + 1} {
		systemtest.InBubble(t, 1, func(b *systemtest.Bubble) {
			f := newBatchFixture(b, 0)
			f.write(f.from, "f", 1, size)
			bucket := bucketPlace{b.T, s3test.NewServer(t), "bucket-to/", &sourceFaults{}}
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
			spec, invalid := plan.Normalize(plan.Spec{Name: "s", Template: template})
			if invalid != nil {
				b.Fatalf("Normalize of the sync to the bucket: %v", invalid)
			}
			f.settings = spec
			sys := b.Node()
			f.mustSync(f.startSync(sys))
			systemtest.Settle(time.Second)
			if run := f.mustSync(sys.Syncs().Get(b.Context(), "s")).Last(); !plan.IsRetryReason(run.Reason) {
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

func TestDeletionsMakeRoomOnAFullDestination(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	for name, c := range map[string]struct {
		size                  int
		ignoreErrors, renamed bool
		want                  syncs.Status
	}{
		"a small file":          {10, true, true, syncs.StatusSucceeded},
		"a large file":          {plan.LargeFile + 1, true, true, syncs.StatusSucceeded},
		"errors stop deletions": {10, false, true, syncs.StatusFailed},
		"nothing to delete":     {10, true, false, syncs.StatusFailed},
	} {
		systemtest.InBubble(t, 1, func(b *systemtest.Bubble) {
			f := newBatchFixture(b, 0)
			f.write(f.from, "old", 1, 10)
			bucket := bucketPlace{b.T, s3test.NewServer(t), "bucket-to/", &sourceFaults{}}
			l := &life{}
			l.steps.Store(1 << 60)
			store := bucket.backend(l)
			f.backends.Register(func(backend.Location, backend.Guard) (backend.Backend, error) { return store, nil }, "s3")
			template := request.Spec{Source: f.settings.Template.Source, Destination: place.EndAt(bucket.url()), Retries: 2}
			spec := plan.Spec{Name: "s", Template: template, Delete: plan.DeleteOwn}
			spec.IgnoreErrors = c.ignoreErrors
			var invalid *errcode.Error
			if f.settings, invalid = plan.Normalize(spec); invalid != nil {
				b.Fatalf("Normalize of the sync to the bucket: %v", invalid)
			}
			sys := b.Node()
			f.runSync(sys, syncs.StatusSucceeded)

			var hasRoom atomic.Bool
			bucket.fake.SetFaults(func(c s3test.Call) s3test.Fault {
				if strings.HasPrefix(c.Op, "Delete") && strings.HasSuffix(c.Name, "old000") {
					hasRoom.Store(true)
				}
				if !hasRoom.Load() && (c.Op == "PutObject" || c.Op == "CreateMultipartUpload") {
					return s3test.Fault{Status: http.StatusInsufficientStorage, Code: "XMinioStorageFull"}
				}
				return s3test.Fault{}
			})
			f.write(f.from, "new", 1, c.size)
			if c.renamed {
				if err := os.Remove(filepath.Join(f.from, "old000")); err != nil {
					b.Fatal(err)
				}
			}
			run := f.runSync(sys, c.want)
			if c.want == syncs.StatusFailed && (run.Err.Code != errcode.StoreFull || hasRoom.Load()) {
				b.Errorf("%s: the run has failed with %v, and has deleted: %t", name, run.Err, hasRoom.Load())
			}
		})
	}
}
