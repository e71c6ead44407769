package submit

import (
	"context"
	"net/http" //nolint:depguard // only for constants; no request is made here

	"godwit/client"
	"godwit/cmd/godwit/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/locator"
)

// sentCurrentVersion reports whether the source of a completed upload is still the version that was
// sent. Only sources in S3 or on a server are checked. It reports true for any other source, and
// for an object that is gone.
func sentCurrentVersion(ctx context.Context, s *session.Session, done, want *pb.Transfer) (bool, error) {
	scheme, upload := locator.SchemeOf(want.GetSource().GetUrl()), done.GetUpload()
	switch {
	case done.GetDirection() != pb.Transfer_UPLOAD || !scheme.IsRemote() || upload.GetSpooled():
		return true, nil
	case upload.GetSourceTime() == nil && upload.GetSourceEtag() == "":
		return false, nil
	}
	sent := &pb.InspectSourceRequest{Etag: upload.GetSourceEtag()}
	if upload.GetSourceTime() != nil {
		sent.LastModified = upload.GetSourceTime().AsTime().UTC().Format(http.TimeFormat)
	}
	now, err := s.InspectSource(ctx, &pb.Transfer{Source: want.GetSource()}, sent)
	if err != nil {
		if scheme.IsStore() && client.CodeOf(err) == string(errcode.SourceMissing) {
			return true, nil
		}
		return false, err
	}
	return now.GetUnchanged() && (now.Size == nil || now.GetSize() == done.GetProgress().GetBytesTotal()), nil
}
