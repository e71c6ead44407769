package manage

import (
	"cmp"
	"context"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	"godwit/cmd/godwit/internal/submit"
)

func newTransferCat(a *cli.App) *cobra.Command {
	var t session.Target
	var offset cli.Bytes
	cmd := &cobra.Command{
		Use:   "cat ID",
		Short: "Print a downloaded file, or the response to an upload",
		Long: `Stream a download to standard output. For an upload, wait until it finishes and print the first
64 KiB of the server's last response.`,
		Args: cli.Arguments(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return t.With(cmd.Context(), a, func(s *session.Session) error {
				if err := s.ResolveTransfers(cmd.Context(), args); err != nil {
					return err
				}
				ctx, stop := context.WithCancelCause(cmd.Context())
				defer stop(nil)
				go func() {
					for t, err := range s.Watch(ctx, args[0]) { // errors are reported by Cat
						if err == nil && session.WouldHaveFailed(t) {
							stop(submit.TransferResult(t).Err)
						}
					}
				}()
				if err := s.Cat(ctx, a.Stdout, args[0], int64(offset)); err != nil {
					return cmp.Or(context.Cause(ctx), err)
				}
				return nil
			})
		},
	}
	cmd.Flags().Var(&offset, "offset", "start at this byte offset")
	t.Add(cmd)
	return cmd
}
