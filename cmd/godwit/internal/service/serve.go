// Package service implements the commands that run a node and manage its configuration, state store and
// certificates.
package service

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
	"godwit/node"
	"godwit/node/api/ui"
	"godwit/node/config"
)

// NewServe returns the "serve" command, which runs a node.
func NewServe(a *cli.App) *cobra.Command {
	var flags nodeFlags
	cmd := &cobra.Command{
		Use:   "serve",
		Short: "Run a service node with the API and web UI",
		Long: `Run a node, which serves the API and web UI and runs transfers.

Flags override GODWIT_… variables, which override the --config file. The keys in that file
are the flag names; it also defines commands and notification channels.

Nodes with the same --state-store form one service: any node accepts any request, and if a node dies
the others resume its transfers. All nodes need the same --secrets-key-file, and the same shared
folders as --file-root.`,
		Example: `  godwit serve --file-root /srv/files
  godwit serve --name n2 --advertise 10.0.0.2 \
    --state-store 's3://state/godwit?endpoint=http://10.0.0.9:7070' --keys-dir certs/n2
  godwit serve --config /etc/godwit.yaml --api-addr 0.0.0.0:7480 \
    --api-token-file /etc/godwit.tokens --tls-cert cert.pem --tls-key key.pem`,
		Args: cli.Arguments(0, 0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			// SIGHUP must not kill a node that is still starting or has nothing to reload.
			hangup := make(chan os.Signal, 1)
			signal.Notify(hangup, syscall.SIGHUP)
			defer signal.Stop(hangup)
			cfg, err := flags.config(a, cmd.Flags())
			if err != nil {
				return err
			}
			cfg.Memory = config.OwnMemory()
			warnOfProxyVariables(cmd.Context(), a, &cfg)
			n, err := node.New(cfg)
			if err != nil {
				return err
			}
			scheme := "http"
			if cfg.TLSCert != "" || cfg.KeysDir != "" {
				scheme = "https"
			}
			url := scheme + "://" + n.Addr()
			fmt.Fprintln(a.Stdout, url)
			if !cfg.NoUI { // scripts expect nothing but the address on standard output
				cfg.Logger.InfoContext(cmd.Context(), "serving web UI", slog.String("url", url+ui.Path))
			}
			err = n.Run(cmd.Context())
			if cmd.Context().Err() != nil && cli.StoppedWaiting(err) {
				return nil // stopped by a signal
			}
			return err
		},
	}
	flags.add(cmd)
	a.SetHelpLayout(cmd, nodeLayout("config data-dir file-root state-store api-addr keys-dir api-token-file tls-cert tls-key "+
		"name advertise slots host-connections limit-rate egress-allow"))
	return cmd
}

// warnOfProxyVariables logs a warning if proxy environment variables are set but the node has no proxy configured.
// Unlike other commands, serve ignores these variables.
func warnOfProxyVariables(ctx context.Context, a *cli.App, cfg *config.Config) {
	if cfg.Proxy != "" {
		return
	}
	for _, lower := range []string{"all_proxy", "http_proxy", "https_proxy", "ftp_proxy", "sftp_proxy"} {
		for _, name := range []string{lower, strings.ToUpper(lower)} {
			if value, _ := a.Lookup(name); value != "" {
				cfg.Logger.WarnContext(ctx, "ignoring proxy environment variables: use --proxy to configure a proxy",
					slog.String("variable", name))
				return
			}
		}
	}
}
