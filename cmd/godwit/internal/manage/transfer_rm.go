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
		Short: "Remove transfer records, keeping completed files",
		Long: `Remove transfer records, along with any partial data kept for retrying failed transfers.
Downloaded and uploaded files are not deleted. To remove an unfinished transfer, cancel it first.`,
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
