package node

import (
	"context"

	"godwit/actors/record"
	"godwit/node/config"
	"godwit/storage/state/recordlog"
	"godwit/transfer/namespace"
)

// Names lists the transfer IDs, sync names and remote names in a data folder's default namespace.
type Names struct {
	Transfers, Syncs, Remotes []string
}

// PeekNames reads the names in a data folder, which another process may be using. Unlike [Attach] it starts no node, so
// it resumes no jobs and writes nothing. The result is only a hint.
func PeekNames(ctx context.Context, dataDir string) (Names, error) {
	cfg, err := config.Config{Name: EmbeddedName, DataDir: dataDir}.Validate()
	if err != nil {
		return Names{}, err
	}
	state, err := config.ParseStateStore(cfg.StateStore)
	if err != nil {
		return Names{}, err
	}
	keys, err := recordlog.PeekKeys(ctx, state.Dir)
	if err != nil {
		return Names{}, err
	}
	ids := map[record.Kind][]string{}
	for _, key := range keys {
		at := record.AddressOf(key)
		if at.Key() == key && namespace.Plain(at.ID) == at.ID {
			ids[at.Kind] = append(ids[at.Kind], at.ID)
		}
	}
	return Names{Transfers: ids[record.KindTransfer], Syncs: ids[record.KindSync], Remotes: ids[record.KindRemote]}, nil
}
