package actors

import (
	"context"
	"strings"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/scheduling/admission"
	"godwit/actors/internal/sharding/ownership"
	"godwit/actors/record"
	"godwit/transfer/request"
)

// Crash makes a top-level actor panic.
func (s *System) Crash(name string) {
	message := map[string]any{
		"shards": (*message.Create)(nil), "lease": (*ownership.SetRole)(nil),
		"slots": (*admission.Request)(nil),
	}[name]
	s.actors.System.Root.Send(s.actors.System.NewLocalPID(name), message)
}

// CreateLocally creates a transfer as if another node had sent it here, regardless of which node
// owns the shard.
func (s *System) CreateLocally(ctx context.Context, spec request.Spec) error {
	if res := s.router.Local(ctx, s.intake.NewRequest(spec, true)); res.Err != nil {
		return res.Err
	}
	return nil
}

// TransferKey is where a transfer is recorded.
func TransferKey(id string) string { return record.TransferKey(id) }

// ShardOf is the shard of a transfer.
func ShardOf(id string) int { return record.ShardOf(id) }

// Actors counts the transfers that are actors at the moment.
func (s *System) Actors() int {
	n := 0
	for _, shard := range s.actors.System.ProcessRegistry.LocalPIDs.LocalPIDs {
		shard.IterCb(func(name string, _ any) {
			if strings.Contains(name, "/t-") {
				n++
			}
		})
	}
	return n
}

// Entities lists the entities of a kind on all nodes.
func (s *System) Entities(ctx context.Context, kind record.Kind, after string, limit int) ([]string, bool, error) {
	return s.lists.Entities(ctx, kind, after, limit)
}

// Request sends a request to the node that has a transfer or an entity.
func (s *System) Request(ctx context.Context, msg message.ForTransfer) (*message.Result, error) {
	return s.router.Request(ctx, msg)
}
