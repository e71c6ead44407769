package manage

import (
	"fmt"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/cli"
	"godwit/cmd/godwit/session"
)

func newTransferOpen(a *cli.App) *cobra.Command {
	var t session.Target
	var validity string
	cmd := &cobra.Command{
		Use:   "open ID",
		Short: "Print a URL that serves a download to players, browsers and curl",
		Long: `Print a URL that serves a download without a token, even while the download is running. Until the
URL expires, anyone who has it can read this one file.`,
		Example: `  mpv "$(godwit transfer open film)"
  curl -r 0-1023 "$(godwit transfer open big --for 1h)"`,
		Args: cli.Arguments(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(t.Servers) == 0 {
				return cli.Usagef("the URL needs a server; pass --server, or read with 'godwit transfer cat'")
			}
			ttl, err := cli.ParseDuration(validity)
			if err != nil {
				return cli.Usagef("--for: %v", err)
			}
			return t.With(cmd.Context(), a, func(s *session.Session) error {
				link, _, err := s.LinkContent(cmd.Context(), args[0], ttl)
				if err == nil {
					fmt.Fprintln(a.Stdout, link)
				}
				return err
			})
		},
	}
	cmd.Flags().StringVar(&validity, "for", "24h", "keep the URL valid for this `duration`, at most 7d")
	t.Add(cmd)
	return cmd
}
