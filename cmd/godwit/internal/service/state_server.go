package service

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	"godwit/node"
	"godwit/node/config"
	"godwit/node/statestore"
)

// serverTimeout is how long to wait for the service in GODWIT_SERVER to report its cluster ID.
const serverTimeout = 5 * time.Second

// stateConfig is like config, but defaults to the data folder that local commands use.
func (n *nodeFlags) stateConfig(a *cli.App, cmd *cobra.Command) (config.Config, error) {
	cfg, err := n.config(a, cmd.Flags())
	if err == nil && cfg.DataDir == "" && cfg.StateStore == "" {
		cfg.DataDir, err = node.CommandDataDir(a.Lookup)
	}
	return cfg, err
}

// storeConfig is like stateConfig, but for commands that open an existing state store directly rather than through a
// service. A user with GODWIT_SERVER set may expect to back up that service, but would get the local data folder. So if
// no store was specified, storeConfig checks that the service uses the default store.
func (n *nodeFlags) storeConfig(a *cli.App, cmd *cobra.Command) (config.Config, error) {
	cfg, err := n.stateConfig(a, cmd)
	server, _ := a.Lookup(cli.EnvVariable("server"))
	ownFolder, _ := a.Lookup(cli.EnvVariable("data-dir"))
	namesFolder := n.cfg.DataDir != "" && n.cfg.DataDir != ownFolder
	named := n.file != "" || cfg.StateStore != "" || namesFolder
	if err != nil || server == "" || named {
		return cfg, err
	}
	store, cluster, err := statestore.Identify(cmd.Context(), cfg)
	if err != nil {
		return cfg, nil //nolint:nilerr // the command reports that, and fsck must run on a damaged store
	}
	const advice = "specify the store with --state-store, --data-dir or --config"
	switch served := clusterOfServer(cmd.Context(), a); {
	case served == cluster:
	case served != "" && n.cfg.DataDir == "":
		return cfg, cli.Usagef("the service in GODWIT_SERVER does not use the default state store, %s; %s", store, advice)
	default: // the service may be stopped for a backup, and GODWIT_DATA_DIR may be meant for this command
		a.Warn(fmt.Sprintf("%s might not be the state store used by the service in GODWIT_SERVER; %s", store, advice))
	}
	return cfg, nil
}

// clusterOfServer returns the cluster ID of the service that the environment selects, or "" if the service does not
// report one.
func clusterOfServer(ctx context.Context, a *cli.App) (cluster string) {
	ctx, cancel := context.WithTimeout(ctx, serverTimeout)
	defer cancel()
	var target session.Target
	var variables cobra.Command
	target.AddServers(&variables)
	if cli.FromEnvironment(variables.Flags(), a.Lookup) != nil {
		return ""
	}
	_ = target.WithCluster(ctx, a, func(s *session.Session) error {
		caller, err := s.Caller(ctx)
		cluster = caller.GetClusterId()
		return err
	})
	return cluster
}
