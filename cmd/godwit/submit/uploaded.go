package submit

import (
	"cmp"
	"context"
	"net/http" //nolint:depguard // only for constants; no request is made here
	"slices"
	"time"

	"godwit/client"
	"godwit/cmd/godwit/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// clockTolerance is how far the clock of a file server may be from that of the node.
const clockTolerance = 2 * time.Second

// uploadInPlace reports whether a file server still has the result of a completed upload. It
// reports true for any other transfer, because a web server need not serve the uploads that it has
// accepted.
func (q *acquirer) uploadInPlace(ctx context.Context, done, want *pb.Transfer) (bool, error) {
	to := want.GetDestination()
	if done.GetDirection() != pb.Transfer_UPLOAD || !place.SchemeOf(to.GetUrl()).ServesFiles() {
		return true, nil
	}
	file := &pb.Transfer{
		Source:  &pb.Endpoint{Url: uploadedURL(done), Remote: to.GetRemote()},
		Headers: slices.Concat(want.GetHeaders(), to.GetHeaders()),
		Network: cmp.Or(to.GetNetwork(), want.GetNetwork()),
	}
	// Pass a date to compare with, so that the node describes the file without opening it.
	there, err := q.s.InspectSource(ctx, file, &pb.InspectSourceRequest{LastModified: done.GetCreateTime().AsTime().Format(http.TimeFormat)})
	switch code := client.CodeOf(err); {
	case code == client.CodeUnreachable, code == client.CodeInterrupted, code == client.CodeAuth,
		code == string(errcode.Login), err != nil && errcode.Code(code).Retryable():
		return false, err
	case err != nil:
		return false, ctx.Err() // the file is missing or hidden
	case keptWhatExisted(done):
		return true, nil
	case !matchesUpload(there, done):
		return false, nil
	}
	replaced, err := q.replacedLater(ctx, done)
	return !replaced, err
}

// matchesUpload reports whether a file on a server has the size of an upload and the modification
// time of the upload's source. Some servers set the modification time to the time of the upload
// instead. That is weaker evidence, and is accepted only if the upload is not allowed to overwrite
// the file.
func matchesUpload(there *pb.InspectSourceResponse, done *pb.Transfer) bool {
	modified, err := time.Parse(http.TimeFormat, there.GetLastModified())
	if err != nil || there.Size == nil || there.GetSize() != done.GetProgress().GetBytesDone() {
		return false
	}
	if sourceTime := done.GetUpload().GetSourceTime(); sourceTime != nil {
		sent := content.Version{Size: there.GetSize(), ModTime: sourceTime.AsTime()}
		now := content.Version{Size: there.GetSize(), ModTime: modified, Precision: time.Second}
		if sent.Compare(&now) == content.Equal {
			return true
		}
	}
	return !overwrites(done) && modified.After(done.GetCreateTime().AsTime().Add(-clockTolerance)) &&
		modified.Before(done.GetFinishTime().AsTime().Add(clockTolerance))
}

// replacedLater reports whether a newer upload has written to the same file. Its source may have had
// the same size and modification time.
func (q *acquirer) replacedLater(ctx context.Context, done *pb.Transfer) (bool, error) {
	list := q.lastWriters
	if list == nil {
		list = func() (map[string]string, error) { return q.listWriters(ctx, done.GetCreateTime().AsTime()) }
	}
	writers, err := list()
	last, listed := writers[uploadedURL(done)]
	return listed && last != done.GetId(), err
}

// listWriters returns the id of the newest upload to each file, among those created since a time.
func (q *acquirer) listWriters(ctx context.Context, since time.Time) (map[string]string, error) {
	writers := map[string]string{}
	for t, err := range q.s.List(ctx, &pb.ListTransfersRequest{Direction: pb.Transfer_UPLOAD, NewestFirst: true, PageSize: session.PageSize}) {
		if err != nil {
			return nil, err
		}
		if t.GetCreateTime().AsTime().Before(since) {
			break
		}
		if file := uploadedURL(t); writers[file] == "" && mayHaveWritten(t) {
			writers[file] = t.GetId()
		}
	}
	return writers, nil
}

// mayHaveWritten reports whether an upload may have changed the file at its destination.
func mayHaveWritten(t *pb.Transfer) bool {
	return !t.GetSkipped() && (t.GetStatus() == pb.Transfer_COMPLETED || overwrites(t))
}

// uploadedURL returns the URL of the file that an upload writes.
func uploadedURL(t *pb.Transfer) string {
	if name := t.GetUpload().GetName(); name != "" {
		return place.BelowURL(t.GetDestination().GetUrl(), name)
	}
	return t.GetDestination().GetUrl()
}
