package actors

import (
	"context"
	"time"

	"golang.org/x/sync/errgroup"

	"godwit/actors/internal/message"
	"godwit/actors/internal/places"
	"godwit/actors/internal/shard"
	"godwit/panics"
	"godwit/transfer"
	"godwit/transfer/locator"
	"godwit/transfer/request"
)

// A shard deletes what has expired a second after it was loaded at the earliest. Most commands have
// ended by then, so a brief node deletes some of it when it stops.

// enoughExpired is how many transfers it deletes, if there are so many: more than most commands make,
// and few enough to go unnoticed.
const enoughExpired = 64

// deleteTimeout bounds the wait for a slow store.
const deleteTimeout = time.Second

func (s *System) deleteExpired(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, deleteTimeout)
	defer cancel()
	ended := time.Now().Add(-s.cfg.Retention)
	found, _ := s.ask(ctx, s.registry, &shard.FindExpired{AtLeast: enoughExpired})
	ids, _ := found.([]string)
	var all errgroup.Group
	for _, id := range ids {
		all.Go(panics.Func(ctx, func() error {
			if !s.isCompared(ctx, id) {
				// An error is not worth a message: the next command tries again.
				_, _ = s.Request(ctx, &message.Command{ID: id, Event: transfer.Purge{EndedBefore: ended}})
			}
			return nil
		}))
	}
	_ = all.Wait()
}

// isCompared reports whether the same command, when it is repeated, replaces the file that a transfer has
// left if the source has changed. Only the record knows the version to compare with; without it
// everything would be fetched again. (S3 is not asked for that: the command may have nothing to do with
// it.)
func (s *System) isCompared(ctx context.Context, id string) bool {
	snap, err := s.Get(ctx, id)
	if err != nil {
		return false
	}
	t := &snap.State
	toFile := t.Spec.Direction == request.Download && locator.SchemeOf(t.Spec.Destination).IsLocal()
	if !toFile || t.Phase != transfer.PhaseCompleted || t.Spec.IfExists != request.IfExistsOverwrite {
		return false
	}
	there, err := s.cfg.stores().Of(&t.Spec, t.Spec.Destination).Stat(ctx, places.Name(t.Spec.Destination))
	return err == nil && (there.Token == t.Gen.Token || there.ETag == t.Gen.Stored)
}
