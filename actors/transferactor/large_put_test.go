package transferactor_test

import (
	"bytes"
	"context"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/actors/systemtest"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/syncid"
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
	systemtest.Pass(time.Minute)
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
			systemtest.InBubble(t, 1, func(b *systemtest.Bubble) {
				content := bytes.Repeat([]byte("abc"), systemtest.PartSize)
				b.Objects.Publish("/large", content)
				bucket := slowBucket{actorstest.NewObjects(systemtest.S3Limits())}
				buffers := backend.NewBufferPool(16 << 20)
				b.Config = func(cfg *actors.Config) {
					cfg.Buffers = buffers
					actorstest.UseStore(cfg.Backends, "s3", bucket)
				}
				sys := b.Node()
				id := syncid.Of("s", "large")
				b.Create(sys, b.Spec(id, func(s *request.Spec) {
					s.Source = place.EndAt("file:///large")
					s.Destination = place.EndAt("s3://bucket/large")
				}), true)
				systemtest.Settle(c.after)
				b.Want(sys, id, transfer.PhaseCompleting)
				if _, err := sys.Command(b.Context(), id, c.command, ""); err != nil && !errcode.Has(err, errcode.State) {
					b.Fatal(err)
				}
				systemtest.Settle(3 * time.Minute)
				b.Want(sys, id, c.want)
				published := bucket.Result("bucket/large") != nil
				if published != (c.want == transfer.PhaseCompleted) || buffers.InUse() > 0 {
					b.Errorf("published %v, %d bytes in use", published, buffers.InUse())
				}
				if c.want != transfer.PhasePaused {
					return
				}
				b.Command(sys, id, transfer.Resume{})
				systemtest.Settle(3 * time.Minute)
				b.Want(sys, id, transfer.PhaseCompleted)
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
	systemtest.InBubble(t, 1, func(b *systemtest.Bubble) {
		content := bytes.Repeat([]byte("abc"), systemtest.PartSize)
		b.Objects.Publish("/large", content)
		bucket := slowBucket{actorstest.NewObjects(systemtest.S3Limits())}
		bucket.Publish("bucket/large", []byte("old"))
		b.Config = func(cfg *actors.Config) {
			cfg.Buffers = backend.NewBufferPool(16 << 20)
			actorstest.UseStore(cfg.Backends, "s3", bucket)
		}
		sys := b.Node()
		id := syncid.Of("s", "large")
		b.Create(sys, b.Spec(id, func(s *request.Spec) {
			s.Source = place.EndAt("file:///large")
			s.Destination = place.EndAt("s3://bucket/large")
			s.IfExists = request.IfExistsOverwrite
		}), true)
		systemtest.Settle(90 * time.Second)
		bucket.Publish("bucket/large", []byte("the latest"))
		systemtest.Settle(30 * time.Second)
		if got := bucket.Result("bucket/large"); string(got) != "the latest" {
			b.Fatalf("the delayed request has written %d bytes", len(got))
		}
		systemtest.Settle(5 * time.Minute) // this node still has its lease, so it tries again
		b.Want(sys, id, transfer.PhaseCompleted)
	})
}
