package actors

import (
	"context"
	"time"

	"golang.org/x/sync/errgroup"

	"godwit/actors/internal/message"
	"godwit/actors/internal/shard"
	"godwit/internal/panics"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/request"
)

// A shard deletes expired records no earlier than a second after it was loaded. Most commands have
// ended by then, so a brief node deletes some expired records when it stops.

// enoughExpired is how many expired transfers a stopping node deletes, if that many exist. It is
// more than most commands create, and few enough to cause no noticeable delay.
const enoughExpired = 64

// deleteTimeout bounds the wait for a slow store.
const deleteTimeout = time.Second

func (s *System) deleteExpired(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, deleteTimeout)
	defer cancel()
	ended := time.Now().Add(-s.cfg.Retention)
	found, _ := s.actors.Registry.Ask(ctx, &shard.FindExpired{AtLeast: enoughExpired})
	ids, _ := found.([]string)
	var all errgroup.Group
	for _, id := range ids {
		all.Go(panics.Func(ctx, func() error {
			if !s.isCompared(ctx, id) {
				// Errors are not reported, because the next command retries.
				_, _ = s.router.Request(ctx, &message.Command{ID: id, Event: transfer.Purge{EndedBefore: ended}})
			}
			return nil
		}))
	}
	_ = all.Wait()
}

// isCompared reports whether a transfer's record is still needed for comparing versions. That is
// the case if repeating the transfer's command would overwrite the downloaded file when the source
// has changed. Only the record holds the downloaded version, so without the record the file would
// be fetched again. Results in S3 are not checked, because the current command may be unrelated to
// S3.
func (s *System) isCompared(ctx context.Context, id string) bool {
	snap, err := s.Get(ctx, id)
	if err != nil {
		return false
	}
	t := &snap.State
	toFile := t.Spec.Direction == request.Download && t.Spec.Destination.Scheme().IsLocal()
	if !toFile || t.Phase != transfer.PhaseCompleted || t.Spec.IfExists != request.IfExistsOverwrite {
		return false
	}
	there, err := s.cfg.stores().DestinationStore(&t.Spec).Stat(ctx, backend.At(t.Spec.Destination.URL()))
	return err == nil && (there.Token == t.Gen.Token || there.ETag == t.Gen.Stored)
}
