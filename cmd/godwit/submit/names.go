package submit

import (
	"context"
	"errors"
	"path"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/client"
	"godwit/cmd/godwit/session"
	"godwit/internal/retry"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// unnamedLabel is the label for [Notes.UnnamedID]. The API shows no query, so the URL cannot identify such a download.
const unnamedLabel = "godwit/unnamed-id"

// nameRetries is how often the request for a name is repeated if its server fails without being busy.
// It is low because no download starts meanwhile.
const nameRetries = 2

// NameAsker asks servers for the names of files. It is safe for concurrent use.
type NameAsker struct {
	Session *session.Session
	// Waiting is called before each retry.
	Waiting func(cause error, delay time.Duration)
	// ForList also retries after other temporary errors. For a single URL, that is left to the transfer.
	ForList bool
	// failing has the hosts that have used up the retries of a request since their last success, and whether they were busy.
	failing sync.Map
}

// Ask inspects the source of a download, and retries while its server is busy. It may change want.
func (a *NameAsker) Ask(ctx context.Context, want *pb.Transfer) (*pb.InspectSourceResponse, error) {
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	host := place.Of(want.GetSource().GetUrl()).Host()
	attempts := 0
	policy := retryPolicy(want, func(e *client.Error) bool {
		wasBusy, failing := a.failing.Load(host)
		givenUp := failing && wasBusy == e.Busy
		isBrief := isTemporary(e) && e.Code != string(errcode.Timeout)
		mayRecover := isBrief && want.GetMethod() == "" && a.ForList && attempts <= nameRetries
		return !givenUp && (e.Busy || mayRecover)
	})
	policy.Waiting = a.Waiting
	if limit := want.GetMaxTime(); limit != nil && want.GetNetwork().GetFirstByteTimeout() == nil {
		proto.Merge(want, &pb.Transfer{Network: &pb.Network{FirstByteTimeout: limit}})
	}
	found, err := retry.Get(ctx, policy, func() (*pb.InspectSourceResponse, error) {
		attempts++
		return a.Session.InspectSource(ctx, want, &pb.InspectSourceRequest{})
	})
	switch {
	case err == nil:
		a.failing.Delete(host)
	case ctx.Err() != nil:
		err = context.Cause(ctx)
	case attempts > 1 && errcode.Code(client.CodeOf(err)).Retryable():
		a.failing.Store(host, IsBusy(err))
	}
	return found, err
}

// IsBusy reports whether a server has asked for fewer requests.
func IsBusy(err error) bool {
	refusal, ok := errors.AsType[*client.Error](err)
	return ok && refusal.Busy
}

// EarlierNames returns the file names of completed downloads that are still in place, by the ids of the requests,
// which have no names yet. After an error the result is incomplete, which only costs requests.
func EarlierNames(ctx context.Context, s *session.Session, unnamed []*Request) map[string]string {
	names := make(map[string]string, len(unnamed))
	folder, _ := path.Split(unnamed[0].Destination)
	for _, r := range unnamed {
		names[r.ID] = ""
		for !strings.HasPrefix(r.Destination, folder) {
			folder, _ = path.Split(strings.TrimSuffix(folder, "/"))
		}
	}
	completed := &pb.ListTransfersRequest{Search: folder, Statuses: []pb.Transfer_Status{pb.Transfer_COMPLETED}, PageSize: session.PageSize}
	for t := range s.List(ctx, completed) {
		id := t.GetLabels()[unnamedLabel]
		if _, wanted := names[id]; !wanted || isSavedPage(t) {
			continue
		}
		if inPlace, _ := resultInPlace(s, ctx, t); inPlace {
			names[id] = path.Base(place.NameInStore(t.GetDestination().GetUrl()))
		}
	}
	return names
}
