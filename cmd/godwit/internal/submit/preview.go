package submit

import (
	"cmp"
	"context"
	"fmt"
	"io"

	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/place"
)

// Preview prints the source and destination of each request without creating any transfers.
func (r *Runner) Preview(ctx context.Context, all []*Request) error {
	list := &pb.ListTransfersResponse{}
	failed := 0
	for _, want := range all {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if err := want.notes().Err; err != nil {
			failed++
			fmt.Fprintln(r.App.Stderr, failureLine(&outcome{want: want, state: &state{err: err}}))
			continue
		}
		t := want.Message()
		list.Transfers = append(list.Transfers, &pb.Transfer{
			Source:       translate.RedactedEndpoint(t.GetSource().GetUrl()),
			Destination:  translate.RedactedEndpoint(uploadedURL(t)),
			RemoveSource: t.GetRemoveSource(),
		})
	}
	err := r.App.Print(list, func(w io.Writer) {
		if r.Quiet.Quiet {
			return
		}
		for _, t := range list.GetTransfers() {
			verb := "copy"
			if t.GetRemoveSource() {
				verb = "move"
			}
			fmt.Fprintf(w, "would %s %s to %s\n", verb, displayLocation(t.GetSource()), displayLocation(t.GetDestination()))
		}
		fmt.Fprintln(w, "dry run: individual files were not compared with their destinations")
	})
	return cmp.Or(err, someFailed(failed, len(all)))
}

// uploadedURL returns the full URL of the uploaded file.
func uploadedURL(t *pb.Transfer) string {
	if name := t.GetUpload().GetName(); name != "" {
		return place.BelowURL(t.GetDestination().GetUrl(), name)
	}
	return t.GetDestination().GetUrl()
}
