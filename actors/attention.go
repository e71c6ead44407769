package actors

import (
	"context"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/actors/record"
	"godwit/actors/shardactor"
)

// WithoutCalm returns a context in which the lists of completion groups and tasks may omit those that need no
// attention. Such a list does not read them.
func WithoutCalm(ctx context.Context) context.Context { return entity.WithoutHealthy(ctx) }

// TroubledHere counts the transfers, completion groups and tasks of this node that need attention, except those
// that a user holds back.
func (s *System) TroubledHere(ctx context.Context) (map[record.Kind]int, error) {
	return message.Ask[map[record.Kind]int](ctx, s.actors.Registry, &shardactor.CountUnhealthy{})
}
