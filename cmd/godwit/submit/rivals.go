package submit

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"godwit/cmd/godwit/cli"
	"godwit/cmd/godwit/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// rivals knows the uploads to file servers that were under way in the data folder when a command began. The node
// lets two uploads go to one URL, because a web server may take many there. On a file server the slower one would
// replace the file of the other, whose command has succeeded, and may have removed its source. It is safe for
// concurrent use.
type rivals struct {
	once sync.Once
	// writers has the id of an upload for each destination.
	writers map[string]string
	err     error
}

// check returns an error if another upload is writing to the destination of want.
func (r *rivals) check(ctx context.Context, s *session.Session, want *pb.Transfer) error {
	if want.GetDirection() != pb.Transfer_UPLOAD || !s.Embedded() || !place.SchemeOf(want.GetDestination().GetUrl()).ServesFiles() {
		return nil
	}
	r.once.Do(func() { r.writers, r.err = listWriters(ctx, s) })
	id, found := r.writers[destinationKey(want.GetDestination())]
	if !found || numberInSeries(id, want.GetId()) > 0 {
		return r.err
	}
	return &cli.Error{
		Code:    string(errcode.DestBusy),
		Message: fmt.Sprintf("transfer %s uploads another source to %s", id, cli.ShownPlace(want.GetDestination().GetUrl())),
		Advice:  fmt.Sprintf("Wait for it with 'godwit transfer watch %s', or cancel it: godwit transfer cancel %[1]s", cli.Quote(id)),
	}
}

func listWriters(ctx context.Context, s *session.Session) (map[string]string, error) {
	writers := map[string]string{}
	unfinished := []pb.Transfer_Status{pb.Transfer_QUEUED, pb.Transfer_RUNNING, pb.Transfer_PAUSED}
	for t, err := range s.List(ctx, &pb.ListTransfersRequest{Direction: pb.Transfer_UPLOAD, Statuses: unfinished, PageSize: session.PageSize}) {
		if err != nil {
			return nil, err
		}
		if !session.Unattended(t) && !slices.Contains(t.GetPauseReasons(), pb.Transfer_APPLICATION) {
			writers[destinationKey(t.GetDestination())] = t.GetId()
		}
	}
	return writers, nil
}
