package manage

import (
	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
)

func newTransferCancel(a *cli.App) *cobra.Command {
	t := session.Target{Role: session.Ends}
	var reason string
	var selection selectionFlags
	cmd := &cobra.Command{
		Use:   "cancel [ID...]",
		Short: "Cancel transfers and delete their partial data",
		Long: `Cancel transfers permanently and delete their partial data. For an upload, godwit asks the server to
discard what it has received, if the protocol allows that. The server may still complete a request
that was already sent.`,
		Example: `  godwit transfer cancel ID
  godwit transfer cancel --label project=apollo --dry-run`,
		RunE: func(cmd *cobra.Command, ids []string) error {
			bulkRequest, err := selection.request(pb.BulkTransfersRequest_CANCEL, ids)
			if err != nil {
				return err
			}
			return t.With(cmd.Context(), a, func(s *session.Session) error {
				if err := s.ResolveTransfersToDiscard(cmd.Context(), a, pb.BulkTransfersRequest_CANCEL, ids); err != nil {
					return err
				}
				if bulkRequest != nil {
					bulkRequest.Reason = reason
					return changeInBulk(cmd.Context(), a, s, bulkRequest)
				}
				return eachTransfer(a, ids, func(id string) (*pb.Transfer, error) { return s.Cancel(cmd.Context(), id, reason) })
			})
		},
	}
	cmd.Flags().StringVar(&reason, "reason", "", "record this `text` as the reason")
	selection.add(cmd)
	t.Add(cmd)
	a.AddOutput(cmd)
	return cmd
}
