package submit

import (
	"cmp"
	"context"
	"errors"
	"net/http" //nolint:depguard // only for constants; no request is made here
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"godwit/client"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/content"
	"godwit/transfer/current"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
)

// Servers of earlier versions compare neither uploads nor moves. For them the command collects what
// InspectSource tells, which is no checksum. Nothing else needs this file.

// isFromOlderServer reports whether the outcome of FindResult shows that the server has compared nothing.
func isFromOlderServer(found *pb.FindResultResponse, err error) bool {
	refusal, refused := errors.AsType[*client.Error](err)
	if !refused {
		return err == nil && found.SourceChanged == nil
	}
	return refusal.Code == client.CodeIncompatible || (refusal.Code == string(errcode.Enum) && refusal.Field == "transfer.direction")
}

// compareForOlderServer returns what a current server would respond to FindResult, as far as that can be told.
func (q *acquirer) compareForOlderServer(ctx context.Context, t, want *pb.Transfer) (*pb.FindResultResponse, error) {
	found := &pb.FindResultResponse{}
	if t.GetStatus() != pb.Transfer_COMPLETED {
		maybeSent := t.GetUpload().GetMaybeDuplicate() || t.GetError().GetCode() == string(errcode.MaybeDuplicate)
		same, err := q.hasSameSources(ctx, t, want, !maybeSent)
		found.SourceChanged = new(err == nil && !same)
		return found, nil
	}
	check := q.isStillUploaded
	if want.GetRemoveSource() {
		check = q.isStillMoved
	}
	unchanged, err := check(ctx, t, want)
	if unchanged {
		found.Transfer = t
	}
	return found, err
}

func (q *acquirer) isStillMoved(ctx context.Context, done, want *pb.Transfer) (bool, error) {
	source := want
	if want.GetDirection() == pb.Transfer_UPLOAD { // its headers are for the destination
		source = &pb.Transfer{Source: want.GetSource()}
	}
	_, err := q.session.InspectSource(ctx, source, &pb.InspectSourceRequest{})
	switch {
	case client.CodeOf(err) != string(errcode.SourceMissing), keptWhatExisted(done):
		return false, nil
	case done.GetDirection() == pb.Transfer_UPLOAD:
		return q.hasUploadedFile(ctx, done, want)
	}
	return resultInPlace(q.session, ctx, done)
}

// isStillUploaded reports false for every upload that may replace its file, because nothing proves that file.
func (q *acquirer) isStillUploaded(ctx context.Context, done, want *pb.Transfer) (bool, error) {
	toFileServer := place.SchemeOf(want.GetDestination().GetUrl()).ServesFiles()
	puts := outgoing.Protocol(done.GetUpload().GetChosenProtocol()).AppendsName() && outgoing.Idempotent(done.GetMethod())
	if q.derivedID && ((toFileServer && overwrites(want)) || (!toFileServer && puts)) {
		return false, nil
	}
	same, err := q.hasSameSources(ctx, done, want, true)
	if client.CodeOf(err) == string(errcode.SourceMissing) {
		return !q.derivedID, nil
	}
	if err != nil || !same || !toFileServer {
		return same, err
	}
	return q.hasUploadedFile(ctx, done, want)
}

// hasSameSources reports whether the sources of an upload have the times that it shows, and the tags too if
// byTag is set.
func (q *acquirer) hasSameSources(ctx context.Context, t, want *pb.Transfer, byTag bool) (bool, error) {
	upload := t.GetUpload()
	for _, part := range upload.GetForm().GetParts() {
		if part.GetSource() == nil {
			continue
		}
		now, err := q.describe(ctx, &pb.Transfer{Source: part.GetSource()}, part.GetSourceTime())
		if err != nil || !hasTime(now, part.GetSourceTime()) {
			return false, err
		}
	}
	if upload.GetForm() != nil || upload.GetSpooled() {
		return true, nil
	}
	now, err := q.describe(ctx, &pb.Transfer{Source: want.GetSource()}, upload.GetSourceTime())
	switch tag := upload.GetSourceEtag(); {
	case err != nil, now.Size != nil && now.GetSize() != t.GetProgress().GetBytesTotal():
		return false, err
	case byTag && tag != "":
		return content.BareTag(now.GetEtag()) == content.BareTag(tag), nil
	}
	return hasTime(now, upload.GetSourceTime()), nil
}

// hasUploadedFile reports whether a file server has a file with the size and the time of an upload.
func (q *acquirer) hasUploadedFile(ctx context.Context, done, want *pb.Transfer) (bool, error) {
	to := want.GetDestination()
	there, err := q.describe(ctx, &pb.Transfer{
		Source:  &pb.Endpoint{Url: uploadedURL(done), Remote: to.GetRemote()},
		Headers: slices.Concat(want.GetHeaders(), to.GetHeaders()),
		Network: cmp.Or(to.GetNetwork(), want.GetNetwork()),
	}, done.GetCreateTime())
	switch code := client.CodeOf(err); {
	case code == client.CodeUnreachable, code == client.CodeInterrupted, code == client.CodeAuth,
		code == string(errcode.Login), err != nil && errcode.Code(code).Retryable():
		return false, err
	case err != nil:
		return false, ctx.Err() // the file is missing or hidden
	case keptWhatExisted(done):
		return true, nil
	}
	upload := current.Upload{Created: done.GetCreateTime().AsTime(), Modified: done.GetUpload().GetSourceTime().AsTime()}
	sameSize := there.Size != nil && there.GetSize() == done.GetProgress().GetBytesDone()
	return sameSize && upload.HasSet(modifiedOf(there), done.GetFinishTime().AsTime()), nil
}

// describe passes a date to compare with, so that the node describes a file without opening it.
func (q *acquirer) describe(ctx context.Context, file *pb.Transfer, date *timestamppb.Timestamp) (*pb.InspectSourceResponse, error) {
	return q.session.InspectSource(ctx, file, &pb.InspectSourceRequest{LastModified: date.AsTime().Format(http.TimeFormat)})
}

func hasTime(file *pb.InspectSourceResponse, modified *timestamppb.Timestamp) bool {
	return modified != nil && modifiedOf(file).Unix() == modified.GetSeconds()
}

func modifiedOf(file *pb.InspectSourceResponse) time.Time {
	return content.Validator{LastModified: file.GetLastModified()}.Modified()
}
