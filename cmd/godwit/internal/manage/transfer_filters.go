package manage

import (
	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
)

// listFilters holds the flags that filter transfers. A transfer must match all of them.
type listFilters struct {
	statuses, labels       []string
	direction, search      string
	group, completionGroup string
	unacknowledged         bool
	attention              bool
}

func (f *listFilters) add(cmd *cobra.Command) {
	fs := cmd.Flags()
	fs.StringSliceVar(&f.statuses, "status", nil, "select transfers with this `status` (repeatable)")
	fs.StringArrayVar(&f.labels, "label", nil, "select transfers with the label `key=value` (repeatable; all must match)")
	cli.AddWord(cmd, &f.direction, "direction", "", "select by destination: download for a local file or a bucket, upload for a server", "download", "upload")
	fs.StringVar(&f.group, "group", "", "select the members of the transfer group with this `name`")
	fs.StringVar(&f.completionGroup, "completion-group", "", "select the members of the completion group with this `ID`")
	fs.BoolVar(&f.unacknowledged, "unacknowledged", false, "skip transfers acknowledged with 'transfer ack'")
	fs.BoolVar(&f.attention, "needs-attention", false, "select transfers with an unacknowledged failure or warning")
	fs.StringVar(&f.search, "search", "", "select transfers with this `text` in their ID or URLs, or as a label")
}

func (f *listFilters) request() (*pb.ListTransfersRequest, error) {
	filter := &pb.ListTransfersRequest{
		Group:           f.group,
		CompletionGroup: f.completionGroup,
		Unacknowledged:  f.unacknowledged,
		Search:          f.search,
		NeedsAttention:  f.attention,
		Direction:       cli.Enum[pb.Transfer_Direction](pb.Transfer_Direction_value, f.direction),
	}
	var err error
	if filter.Statuses, err = cli.ParseStatuses[pb.Transfer_Status](pb.Transfer_Status_value, f.statuses); err != nil {
		return nil, err
	}
	filter.Labels, err = cli.ParseLabels(f.labels)
	return filter, err
}
