package actors

import (
	"context"

	"godwit/actors/internal/base/message"
	"godwit/actors/record"
	"godwit/actors/shardactor"
)

// TroubledHere counts this node's transfers, completion groups and tasks that need attention, except those that are
// only waiting for a user to let them run.
func (s *System) TroubledHere(ctx context.Context) (map[record.Kind]int, error) {
	return message.Ask[map[record.Kind]int](ctx, s.actors.Registry, &shardactor.CountUnhealthy{})
}
