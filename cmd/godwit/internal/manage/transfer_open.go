package manage

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
)

// clockMargin is how far a server's clock may lag behind the local clock.
const clockMargin = time.Minute

func newTransferOpen(a *cli.App) *cobra.Command {
	var t session.Target
	var validity string
	cmd := &cobra.Command{
		Use:   "open ID",
		Short: "Print a URL for streaming a download to a player, browser or curl",
		Long: `Print a URL that serves a download without a token, even while it is still in progress. Anyone with
the URL can read this file until the URL or your token expires, whichever comes first.`,
		Example: `  mpv "$(godwit transfer open film)"
  curl -r 0-1023 "$(godwit transfer open big --for 1h)"`,
		Args: cli.Arguments(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(t.Servers) == 0 {
				return cli.Usagef("'transfer open' requires a server; pass --server, or use 'godwit transfer cat ID'")
			}
			ttl, err := cli.ParseDuration(validity)
			if err != nil {
				return cli.Usagef("--for: %v", err)
			}
			return t.With(cmd.Context(), a, func(s *session.Session) error {
				link, expires, err := s.LinkContent(cmd.Context(), args[0], ttl)
				if err != nil {
					return err
				}
				if time.Until(expires) < ttl-clockMargin {
					a.Warn("URL will expire together with your token at " + expires.Local().Format(time.RFC3339))
				}
				fmt.Fprintln(a.Stdout, link)
				return nil
			})
		},
	}
	cmd.Flags().StringVar(&validity, "for", "24h", "keep the URL valid for this `duration`, at most 7d")
	t.Add(cmd)
	return cmd
}
