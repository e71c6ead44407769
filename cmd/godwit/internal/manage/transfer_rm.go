package manage

import (
	"fmt"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
)

func newTransferRm(a *cli.App) *cobra.Command {
	var t session.Target
	var selection selectionFlags
	cmd := &cobra.Command{
		Use:   "rm [ID...]",
		Short: "Remove the records of transfers; finished files stay",
		Long: `Remove the records of transfers, and the partial data that failed transfers keep for a retry.
Downloaded and uploaded files stay. An unfinished transfer is canceled first.`,
		Example: `  godwit transfer rm ID
  godwit transfer rm --status completed,canceled`,
		RunE: func(cmd *cobra.Command, ids []string) error {
			bulkRequest, err := selection.request(pb.BulkTransfersRequest_DELETE, ids)
			if err != nil {
				return err
			}
			return t.With(cmd.Context(), a, func(s *session.Session) error {
				if err := s.ResolveTransfersToDiscard(cmd.Context(), a, pb.BulkTransfersRequest_DELETE, ids); err != nil {
					return err
				}
				if bulkRequest != nil {
					return changeInBulk(cmd.Context(), a, s, bulkRequest)
				}
				var first error
				for _, id := range ids {
					switch err := s.Delete(cmd.Context(), id); {
					case err == nil:
						fmt.Fprintf(a.Stderr, "%s deleted\n", cli.Printable(id))
					case first == nil:
						first = err
					default:
						a.ReportError(err)
					}
				}
				return first
			})
		},
	}
	selection.add(cmd)
	t.Add(cmd)
	return cmd
}
