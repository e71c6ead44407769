package systemtest

import (
	"context"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/internal/caller"
	"godwit/storage/storagetest"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// TestCreateWithSlowBucket checks that a create call responds before its deadline, however long a bucket takes.
func TestCreateWithSlowBucket(t *testing.T) {
	const (
		callTimeout = 30 * time.Second
		silent      = 10 * time.Minute
		web         = "https://origin.example/a"
		object      = "s3://bucket/old"
		missing     = "s3://bucket/new"
	)
	for name, c := range map[string]struct {
		from, to       string
		delay, timeout time.Duration
		queue          bool
		want           errcode.Code
	}{
		"silent source":              {object, Dest("a"), silent, callTimeout, false, errcode.StoreUnavailable},
		"silent destination":         {web, missing, silent, callTimeout, false, errcode.StoreUnavailable},
		"queued, silent source":      {object, Dest("a"), silent, callTimeout, true, ""},
		"queued, silent destination": {web, missing, silent, callTimeout, true, ""},
		"queued, both silent":        {object, missing, silent, callTimeout, true, ""},
		"slow source":                {object, Dest("a"), 20 * time.Second, callTimeout, false, ""},
		"slow destination":           {web, missing, 20 * time.Second, callTimeout, false, ""},
		"both slow":                  {object, missing, 12 * time.Second, callTimeout, false, ""},
		"slow and missing":           {missing, Dest("a"), 20 * time.Second, callTimeout, true, errcode.SourceMissing},
		"slow and taken":             {web, object, 20 * time.Second, callTimeout, true, errcode.DestExists},
		"patient caller":             {object, Dest("a"), time.Minute, 5 * time.Minute, false, ""},
	} {
		t.Run(name, func(t *testing.T) {
			InBubble(t, 1, func(b *Bubble) {
				bucket := actorstest.NewObjects(S3Limits())
				bucket.Publish("bucket/old", []byte("content"))
				faults := storagetest.NewFaults(b.T, storagetest.FailOps(storagetest.Fault{Delay: c.delay}, storagetest.OpStat, storagetest.OpOpen))
				b.Config = func(cfg *actors.Config) { actorstest.UseStore(cfg.Backends, "s3", faults.Objects(bucket)) }
				sys := b.Node()
				spec := b.Spec("a", func(s *request.Spec) {
					s.Source = place.EndAt(c.from)
					s.Destination = place.EndAt(c.to)
				})
				ctx, cancel := context.WithTimeout(b.Context(), c.timeout)
				defer cancel()
				if c.queue {
					ctx = caller.WithQueueing(ctx)
				}
				_, created, err := sys.Create(ctx, spec, false)
				if ctx.Err() != nil {
					b.Fatalf("the call outlasted its deadline, and returned %v", err)
				}
				if c.want != "" {
					b.Code(err, c.want)
				} else if err != nil || !created {
					b.Errorf("got created %t and %v, want a new transfer", created, err)
				}
			})
		})
	}
}
