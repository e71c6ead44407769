package systemtest

import (
	"bytes"
	"context"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/syncs"
)

// slowBucket needs a minute for the content of a Put, and another one for the response.
type slowBucket struct{ *actorstest.Objects }

func (s slowBucket) Put(ctx context.Context, at backend.Location, content []byte, opts backend.CompleteOptions) (backend.Info, error) {
	select {
	case <-time.After(time.Minute):
	case <-ctx.Done():
		return backend.Info{}, ctx.Err()
	}
	if err := opts.BeforeEnd(); err != nil {
		return backend.Info{}, err
	}
	pass(time.Minute)
	if there, _ := s.Stat(ctx, at); opts.ReplaceETag != "" && there.ETag != opts.ReplaceETag {
		return backend.Info{}, &storage.Error{Op: "put", Name: at.Name(), Kind: storage.ErrMismatch}
	}
	return s.Objects.Put(ctx, at, content, opts)
}

func TestCommandsMeetLargePut(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		after   time.Duration
		command transfer.Event
		want    transfer.Phase
	}{
		"pause":       {time.Second, transfer.Pause{}, transfer.PhasePaused},
		"cancel":      {time.Second, transfer.Cancel{}, transfer.PhaseCanceled},
		"late pause":  {90 * time.Second, transfer.Pause{}, transfer.PhaseCompleted},
		"late cancel": {90 * time.Second, transfer.Cancel{}, transfer.PhaseCompleted},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, 1, func(b *bubble) {
				content := bytes.Repeat([]byte("abc"), partSize)
				b.objects.Publish("/large", content)
				bucket := slowBucket{actorstest.NewObjects(s3Limits())}
				buffers := backend.NewBufferPool(16 << 20)
				b.config = func(cfg *actors.Config) {
					cfg.Buffers = buffers
					actorstest.UseStore(cfg.Backends, "s3", bucket)
				}
				sys := b.node()
				id := syncs.TransferID("s", "large")
				b.create(sys, b.spec(id, func(s *request.Spec) {
					s.Source = place.EndAt("file:///large")
					s.Destination = place.EndAt("s3://bucket/large")
				}), true)
				settle(c.after)
				b.want(sys, id, transfer.PhaseCompleting)
				if _, err := sys.Command(b.Context(), id, c.command, ""); err != nil && !errcode.Has(err, errcode.State) {
					b.Fatal(err)
				}
				settle(3 * time.Minute)
				b.want(sys, id, c.want)
				published := bucket.Result("bucket/large") != nil
				if published != (c.want == transfer.PhaseCompleted) || buffers.InUse() > 0 {
					b.Errorf("published %v, %d bytes in use", published, buffers.InUse())
				}
				if c.want != transfer.PhasePaused {
					return
				}
				b.command(sys, id, transfer.Resume{})
				settle(3 * time.Minute)
				b.want(sys, id, transfer.PhaseCompleted)
				if !bytes.Equal(bucket.Result("bucket/large"), content) {
					b.Error("the object has other content")
				}
			})
		})
	}
}

// A later run writes the object while the end of a large request is on its way.
func TestDelayedLargePutKeepsALaterVersion(t *testing.T) {
	t.Parallel()
	inBubble(t, 1, func(b *bubble) {
		content := bytes.Repeat([]byte("abc"), partSize)
		b.objects.Publish("/large", content)
		bucket := slowBucket{actorstest.NewObjects(s3Limits())}
		bucket.Publish("bucket/large", []byte("old"))
		b.config = func(cfg *actors.Config) {
			cfg.Buffers = backend.NewBufferPool(16 << 20)
			actorstest.UseStore(cfg.Backends, "s3", bucket)
		}
		sys := b.node()
		id := syncs.TransferID("s", "large")
		b.create(sys, b.spec(id, func(s *request.Spec) {
			s.Source = place.EndAt("file:///large")
			s.Destination = place.EndAt("s3://bucket/large")
			s.IfExists = request.IfExistsOverwrite
		}), true)
		settle(90 * time.Second)
		bucket.Publish("bucket/large", []byte("the latest"))
		settle(30 * time.Second)
		if got := bucket.Result("bucket/large"); string(got) != "the latest" {
			b.Fatalf("the delayed request has written %d bytes", len(got))
		}
		settle(5 * time.Minute) // this node still has its lease, so it tries again
		b.want(sys, id, transfer.PhaseCompleted)
	})
}
