package manage

import (
	"github.com/spf13/cobra"

	"godwit/cmd/godwit/cli"
	"godwit/cmd/godwit/session"
)

func newTransferCat(a *cli.App) *cobra.Command {
	var t session.Target
	var offset cli.Bytes
	cmd := &cobra.Command{
		Use:   "cat ID",
		Short: "Print a downloaded file, or the response to an upload",
		Long: `Write a download to standard output as it arrives. For an upload, wait until it has ended and print
the first 64 KiB of the server's last response.`,
		Args: cli.Arguments(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return t.With(cmd.Context(), a, func(s *session.Session) error {
				if err := s.ResolveTransfers(cmd.Context(), args); err != nil {
					return err
				}
				return s.Cat(cmd.Context(), a.Stdout, args[0], int64(offset))
			})
		},
	}
	cmd.Flags().Var(&offset, "offset", "start at this byte offset")
	t.Add(cmd)
	return cmd
}
