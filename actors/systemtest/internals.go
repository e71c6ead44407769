package systemtest

import (
	"context"
	"strings"

	"godwit/actors"
	"godwit/actors/internal/base/message"
	"godwit/actors/internal/scheduling/admission"
	"godwit/actors/internal/sharding/ownership"
	"godwit/transfer/request"
)

// CrashActor makes a top-level actor panic.
func CrashActor(sys *actors.System, name string) {
	poison := map[string]any{
		"shards": (*message.Create)(nil),
		"lease":  (*ownership.SetRole)(nil),
		"slots":  (*admission.Request)(nil),
	}
	system := sys.Internals().Actors.System
	system.Root.Send(system.NewLocalPID(name), poison[name])
}

// CreateLocally creates a transfer as if another node had sent it here, regardless of which node
// owns the shard.
func CreateLocally(ctx context.Context, sys *actors.System, spec request.Spec) error {
	parts := sys.Internals()
	if res := parts.Router.Local(ctx, parts.Intake.NewRequest(spec, true)); res.Err != nil {
		return res.Err
	}
	return nil
}

// TransferActors returns the number of transfers that currently have an actor.
func TransferActors(sys *actors.System) int { return len(transferActorNames(sys)) }

func transferActorNames(sys *actors.System) (names []string) {
	for _, shard := range sys.Internals().Actors.System.ProcessRegistry.LocalPIDs.LocalPIDs {
		shard.IterCb(func(name string, _ any) {
			if strings.Contains(name, "/t-") {
				names = append(names, name)
			}
		})
	}
	return names
}
